/** Implements the Forwarding port. */

import { once } from 'node:events'
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { connect } from 'node:net'
import { addAbortSignal } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import { CodedError, messageOf } from '../../../base/errors.js'
import { keepAlive } from '../../../base/keep-alive.js'
import { sendUpgrade } from '../../../base/machine/http-request.js'
import { duplexOf } from '../../http/drivers/byte-duplex.js'
import type { ForwardedResponse, Forwarding } from '../ports/forwarding.js'
import type { HeaderValues } from '../ports/outbound.js'
import type { Agents } from './agents.js'
import { exchange } from './exchange.js'
import { goReason } from './network-error.js'

/** A lower status is not a final response and cannot be forwarded. */
const statusMin = 200
/** client-go's dial timeout. */
const connectTimeoutMsDefault = 30_000

export const createForwarding = (agents: Agents): Forwarding => ({
  async forward(endpoint, { method, target, headers, body, at, serverName, connectTimeoutMs, signal }) {
    try {
      const { response, socket } = await sendUpgrade({
        protocol: 'https:',
        host: at.host,
        port: at.port,
        method,
        path: target,
        headers: headers as OutgoingHttpHeaders,
        body,
        // Node removes an upgraded connection from the agent's pool, so it is never reused.
        agent: agents.secure(endpoint),
        connectLimit: { ms: connectTimeoutMs || connectTimeoutMsDefault, message: `dial tcp ${at.host}:${at.port}: i/o timeout` },
        signal,
        ...(serverName ? { servername: serverName } : {}),
      })
      if (socket) return { ...toForwardedResponse(response), connection: duplexOf(signal ? addAbortSignal(signal, socket) : socket) }
      const { statusCode = 0 } = response
      if (statusCode >= statusMin) return toForwardedResponse(response)
      response.destroy()
      throw new Error(`malformed HTTP status code "${String(statusCode).padStart(3, '0')}"`)
    } catch (cause) {
      const details = { reason: goReason(cause) }
      throw new CodedError('OutboundFailed', `Cannot reach ${endpoint.url}: ${messageOf(cause)}`, { details, cause })
    }
  },
  exchange,
  async connect(at, { tls, signal }) {
    try {
      const socket = addAbortSignal(
        signal,
        keepAlive(connect({ ...at, noDelay: true })).on('error', () => {}),
      )
      await once(socket, 'connect')
      if (!tls) return duplexOf(socket)
      const secure = addAbortSignal(
        signal,
        connectTls({ socket, rejectUnauthorized: false }).on('error', () => {}),
      )
      await once(secure, 'secureConnect')
      return duplexOf(secure)
    } catch (cause) {
      throw new CodedError('OutboundFailed', `Cannot reach ${at.host}: ${messageOf(cause)}`, {
        details: { reason: goReason(cause) },
        cause,
      })
    }
  },
})

function toForwardedResponse(response: IncomingMessage): ForwardedResponse {
  return { status: response.statusCode ?? 0, headers: response.headers as HeaderValues, body: response }
}
