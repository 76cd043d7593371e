/** Calls scheduler extenders with Node's HTTP client. */

import type { Agent } from 'node:http'
import { CodedError, messageOf } from '../../../base/errors.js'
import { boundedRequest } from '../../../base/machine/http-request.js'
import { createPlainAgent, createTlsAgent, type Dial } from '../../../base/pki/drivers/http-agents.js'
import { exactJson } from '../../api/codec/exact-json.js'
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
  try {
    const request = {
      url,
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      agent,
      body: exactJson(body),
      timeoutMs: Math.ceil(httpTimeout || timeoutMsDefault),
    }
    const { status, body: bytes } = await boundedRequest(request, responseMiBMax * 2 ** 20)
    if (!bytes) throw new Error(`the response exceeds ${responseMiBMax} MiB`)
    if (status !== 200) throw new Error(`code ${status}`)
    return JSON.parse(new TextDecoder().decode(bytes))
  } catch (cause) {
    const reason = messageOf(cause)
    throw new CodedError('ExtenderFailed', `failed ${verb} with extender at URL ${url.origin}${url.pathname}, ${reason}`, { cause })
  }
}
