/** Calls scheduler extenders with Node's HTTP client. */

import { request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { exactJson } from '../../api/codec/exact-json.js'
import { readAtMost } from '../../base/bytes.js'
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
    const bytes = await readAtMost(response, responseMiBMax * 2 ** 20)
    if (!bytes) throw new Error(`the response exceeds ${responseMiBMax} MiB`)
    if (response.statusCode !== 200) throw new Error(`code ${response.statusCode}`)
    return JSON.parse(new TextDecoder().decode(bytes))
  } catch (cause) {
    const reason = signal.aborted ? `no response within ${timeoutMs} ms` : messageOf(cause)
    throw new CodedError('ExtenderFailed', `failed ${verb} with extender at URL ${url.origin}${url.pathname}, ${reason}`, { cause })
  }
}
