/** Calls scheduler extenders with Node's HTTP client. */
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { exactJson } from '../../api/codec/exact-json.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { ExtenderTransport } from '../extenders/extender.js'

const timeoutMsDefault = 5000
const responseMiBMax = 64

export const postToExtender: ExtenderTransport = async ({ urlPrefix, httpTimeout, tls }, verb, body) => {
  const url = new URL(`${urlPrefix.replace(/\/+$/, '')}/${verb}`)
  const timeoutMs = Math.ceil(httpTimeout || timeoutMsDefault)
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const send = url.protocol === 'https:' ? httpsRequest : httpRequest
      send(url, { method: 'POST', headers: { 'content-type': 'application/json' }, signal, ...tls }, resolve)
        .on('error', reject)
        .end(exactJson(body))
    })
    const text = await readBody(response)
    if (response.statusCode !== 200) throw new Error(`code ${response.statusCode}`)
    return JSON.parse(text)
  } catch (cause) {
    const reason = signal.aborted ? `no response within ${timeoutMs} ms` : messageOf(cause)
    throw new CodedError('ExtenderFailed', `failed ${verb} with extender at URL ${url.origin}${url.pathname}, ${reason}`, { cause })
  }
}

async function readBody(response: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response) {
    bytes += chunk.length
    if (bytes > responseMiBMax * 2 ** 20) throw new Error(`the response exceeds ${responseMiBMax} MiB`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}
