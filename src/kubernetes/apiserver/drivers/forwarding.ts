/** Implements the Forwarding port with node:https. */

import { once } from 'node:events'
import type { ClientRequest, IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { connect } from 'node:net'
import { addAbortSignal } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import { CodedError, messageOf } from '../../../base/errors.js'
import { keepAlive } from '../../../base/keep-alive.js'
import { failOnAbort } from '../../../base/pki/drivers/http-agents.js'
import { duplexOf } from '../../http/drivers/byte-duplex.js'
import type { ForwardedResponse, Forwarding } from '../ports/forwarding.js'
import type { HeaderValues, NetworkAddress } from '../ports/outbound.js'
import type { Agents } from './agents.js'
import { exchange } from './exchange.js'
import { goReason } from './network-error.js'

/** A lower status is not a final response and cannot be forwarded. */
const statusMin = 200
/** client-go's dial timeout. */
const connectTimeoutMsDefault = 30_000

export const createForwarding = (agents: Agents): Forwarding => ({
  forward(endpoint, { method, target, headers, body, at, serverName, connectTimeoutMs, signal }) {
    return new Promise((resolve, reject) => {
      const request = httpsRequest({
        host: at.host,
        port: at.port,
        method,
        path: target,
        headers: headers as OutgoingHttpHeaders,
        // Node removes an upgraded connection from the agent's pool, so it is never reused.
        agent: agents.secure(endpoint),
        ...(signal ? { signal } : {}),
        ...(serverName ? { servername: serverName } : {}),
      })
      limitHandshake(request, at, connectTimeoutMs || connectTimeoutMsDefault)
      const fail = (reason: string, cause: Error): void =>
        reject(new CodedError('OutboundFailed', `Cannot reach ${endpoint.url}: ${messageOf(cause)}`, { details: { reason }, cause }))
      failOnAbort(request, signal).on('error', (error) => fail(goReason(error), error))
      request.once('response', (response) => {
        const { statusCode = 0 } = response
        if (statusCode >= statusMin) return resolve(toForwardedResponse(response))
        const reason = `malformed HTTP status code "${String(statusCode).padStart(3, '0')}"`
        fail(reason, new Error(reason))
        response.destroy()
      })
      request.once('upgrade', (response, socket, head) => {
        if (head.length > 0) socket.unshift(head)
        resolve({ ...toForwardedResponse(response), connection: duplexOf(signal ? addAbortSignal(signal, socket) : socket) })
      })
      if (!body) {
        request.end()
        return
      }
      void (async () => {
        try {
          for await (const bytes of body) if (!request.write(bytes)) await drained(request)
          request.end()
        } catch (error) {
          request.destroy(error as Error)
        }
      })()
    })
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

function limitHandshake(request: ClientRequest, { host, port }: NetworkAddress, timeoutMs: number): void {
  if (request.reusedSocket) return
  const timer = setTimeout(() => {
    const error = new Error(`dial tcp ${host}:${port}: i/o timeout`)
    // A request that still waits for its socket would report the error only when the dial ends.
    request.destroy(error).emit('error', error)
  }, timeoutMs)
  const cancel = (): void => clearTimeout(timer)
  request.once('close', cancel).once('socket', cancel)
}

/** Resolves when the request drains or closes. */
function drained(request: ClientRequest): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      request.off('drain', done).off('close', done)
      resolve()
    }
    request.on('drain', done).on('close', done)
  })
}

function toForwardedResponse(response: IncomingMessage): ForwardedResponse {
  return { status: response.statusCode ?? 0, headers: response.headers as HeaderValues, body: response }
}
