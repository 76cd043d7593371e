/** Implements the Outbound port with keep-alive connections. */

import type { OutgoingHttpHeaders } from 'node:http'
import { CodedError, messageOf } from '../../../base/errors.js'
import { boundedRequest, RequestTimeout } from '../../../base/machine/http-request.js'
import type { Outbound } from '../ports/outbound.js'
import type { Agents } from './agents.js'
import { goReason } from './network-error.js'

/** The limit is large because a conversion response holds a whole list. */
const responseBytesMax = 64 << 20

export const createOutbound = (agents: Agents): Outbound => ({
  async request(endpoint, { method, path, body, timeoutMs, userAgent = 'kube-apiserver', headers: more, at, signal }) {
    const url = new URL(path ?? '', endpoint.url)
    const headers = {
      accept: 'application/json, */*',
      'user-agent': userAgent,
      ...(at ? { host: url.host } : {}),
      ...(body === undefined ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }),
      ...(endpoint.token === undefined ? {} : { authorization: `Bearer ${endpoint.token}` }),
      ...(more as OutgoingHttpHeaders),
    }
    const agent = url.protocol === 'https:' ? agents.secure(endpoint) : agents.plain
    const address = at ? { hostname: at.host, port: at.port } : {}
    try {
      const response = await boundedRequest({ url, method, headers, agent, signal, body, timeoutMs, ...address }, responseBytesMax)
      if (!response.body) throw new Error(`the response is larger than ${responseBytesMax} bytes`)
      return { status: response.status, body: Buffer.from(response.body.buffer).toString() }
    } catch (cause) {
      const details = { reason: cause instanceof RequestTimeout ? 'context deadline exceeded' : goReason(cause) }
      throw new CodedError('OutboundFailed', `Cannot reach ${url.origin}: ${messageOf(cause)}`, { details, cause })
    }
  },
})
