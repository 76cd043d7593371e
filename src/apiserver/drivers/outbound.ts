/** Implements the Outbound port with node:https and node:http, using keep-alive connections. */
import { request as httpRequest, type OutgoingHttpHeaders } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { readAtMost } from '../../base/bytes.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { failOnAbort } from '../../pki/drivers/http-agents.js'
import type { Outbound } from '../ports/outbound.js'
import type { Agents } from './agents.js'
import { goReason } from './network-error.js'

/** The limit is large because a conversion response holds a whole list. */
const responseBytesMax = 64 << 20

export const createOutbound = (agents: Agents): Outbound => ({
  request(endpoint, { method, path, body, timeoutMs, userAgent = 'kube-apiserver', headers: more, at, signal }) {
    const url = new URL(path ?? '', endpoint.url)
    const headers = {
      accept: 'application/json, */*',
      'user-agent': userAgent,
      ...(at ? { host: url.host } : {}),
      ...(body === undefined ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }),
      ...(endpoint.token === undefined ? {} : { authorization: `Bearer ${endpoint.token}` }),
      ...(more as OutgoingHttpHeaders),
    }
    return new Promise((resolve, reject) => {
      let late = false
      const failed = (error: unknown) => {
        const details = { reason: late ? 'context deadline exceeded' : goReason(error) }
        reject(new CodedError('OutboundFailed', `Cannot reach ${url.origin}: ${messageOf(error)}`, { details, cause: error }))
      }
      const secure = url.protocol === 'https:'
      const make = secure ? httpsRequest : httpRequest
      const agent = secure ? agents.secure(endpoint) : agents.plain
      const request = make(
        url,
        { method, headers, agent, ...(at ? { hostname: at.host, port: at.port } : {}), ...(signal ? { signal } : {}) },
        (response) => {
          readAtMost(response, responseBytesMax).then((body) => {
            if (body) resolve({ status: response.statusCode ?? 0, body: Buffer.from(body.buffer).toString() })
            else failed(new Error(`the response is larger than ${responseBytesMax} bytes`))
          }, failed)
        },
      )
      // The timeout covers the whole exchange, not only idle time.
      const timer = setTimeout(() => {
        late = true
        const error = new Error(`no response within ${timeoutMs} ms`)
        // A request that is still waiting for its socket emits nothing when destroyed.
        failed(error)
        request.destroy(error)
      }, timeoutMs)
      request.once('close', () => clearTimeout(timer))
      failOnAbort(request, signal).on('error', failed)
      request.end(body)
    })
  },
})
