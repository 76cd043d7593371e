/** Calls scheduler extenders with Node's HTTP client. */

import { type Agent, request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { exactJson } from '../../api/codec/exact-json.js'
import { readAtMost } from '../../base/bytes.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { createPlainAgent, createTlsAgent, type Dial, failOnAbort } from '../../pki/drivers/http-agents.js'
import type { ExtenderConfig } from '../extenders/extender.js'

const timeoutMsDefault = 5000
const responseMiBMax = 64

const agents = new WeakMap<ExtenderConfig, Agent>()

/** With `dial` bound, this is an ExtenderTransport. */
export async function postToExtender(dial: Dial, config: ExtenderConfig, verb: string, body: unknown): Promise<unknown> {
  const { urlPrefix, httpTimeout, tls = {} } = config
  const url = new URL(`${urlPrefix.replace(/\/+$/, '')}/${verb}`)
  const agent = agents.get(config) ?? (url.protocol === 'https:' ? createTlsAgent(tls, dial) : createPlainAgent(dial))
  agents.set(config, agent)
  const timeoutMs = Math.ceil(httpTimeout || timeoutMsDefault)
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const send = url.protocol === 'https:' ? httpsRequest : httpRequest
      failOnAbort(send(url, { method: 'POST', headers: { 'content-type': 'application/json' }, signal, agent }, resolve), signal)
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
