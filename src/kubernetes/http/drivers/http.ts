/**
 * Implements the Listener port: one TLS port that serves HTTP/2 and HTTP/1.1 (node:https). Client certificates are requested but optional,
 * and upgrade.ts handles upgrades. This layer knows nothing about Kubernetes requests.
 */

import { setMaxListeners } from 'node:events'
import { createServer, type Server } from 'node:https'
import { createServer as createTcpServer, type Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { CodedError, messageOf } from '../../../base/errors.js'
import { keepAliveIdleMs } from '../../../base/keep-alive.js'
import { destroyIfEndedByReset } from '../../../base/tcp-reset.js'
import type { Listener, Listening, ListenOptions } from '../listener.js'
import { ClientVerifier } from './client-verifier.js'
import { httpLimits } from './http-limits.js'
import { toHttpRequest } from './http1-request.js'
import { createHttp2Server, type Http2Server, type Respond } from './http2.js'
import { ownTurn } from './own-turn.js'
import { http1Writer } from './response-writer.js'
import { afterStreams, discard, sendResponse, sendWhole } from './send-response.js'
import { tlsOptions } from './tls.js'
import { createUpgrader } from './upgrade.js'

/** The interval at which idle connections are closed during shutdown. */
const sweepMs = 20
const tcpOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveIdleMs }

/** Listens on real ports. Listeners share no state. */
export const httpListener: Listener = {
  async listen(options) {
    const closing = new AbortController()
    setMaxListeners(0, closing.signal)
    const verifier = new ClientVerifier(options, () => Date.now())
    const respond: Respond = async (incoming, writer) => {
      await ownTurn()
      const result = await options.serve(incoming)
      if (writer.isGone) return discard(result)
      try {
        if (options.isUncompressed && result.type === 'whole') sendWhole(writer, result)
        else await sendResponse(incoming, writer, result, closing.signal)
      } catch (error) {
        options.onUnsent?.(error)
        incoming.abort()
        discard(result)
        writer.cut()
      }
    }
    const server = createServer({
      ...tlsOptions(options),
      ...tcpOptions,
      maxHeaderSize: httpLimits.headerBytesMax,
      handshakeTimeout: httpLimits.readHeaderTimeoutMs,
      headersTimeout: httpLimits.readHeaderTimeoutMs,
      keepAliveTimeout: options.idleTimeoutMs ?? httpLimits.idleTimeoutMs,
      ALPNProtocols: ['h2', 'http/1.1'],
    })
    server.maxHeadersCount = httpLimits.headerFieldsMax
    server.prependListener('connection', () => {
      const renewed = options.renewedCertificate?.()
      if (renewed) server.setSecureContext(tlsOptions({ ...options, ...renewed }))
    })
    server.on('timeout', closeIfStillIdle)
    // Not node:http2's allowHTTP1, which takes no HTTP/1.1 limits on Node 20.
    const http2 = createHttp2Server(options, verifier, respond)
    const [http1] = server.listeners('secureConnection')
    server.removeAllListeners('secureConnection')
    server.on('secureConnection', (socket: TLSSocket) => {
      destroyIfEndedByReset(socket)
      if (socket.alpnProtocol === 'h2') return http2.accept(socket)
      http1?.call(server, socket)
      parseFromStream(socket)
    })
    const upgrader = createUpgrader(options.serve, closing.signal, (request) => toHttpRequest(request, undefined, verifier))
    server.on('request', (request, response) => {
      response.on('error', () => {})
      void respond(toHttpRequest(request, response, verifier), http1Writer(response))
    })
    server.on('upgrade', (request, socket, head) => void upgrader.upgrade(request, socket, head))
    server.on('tlsClientError', () => {})
    const port = await bind(server, options)
    if (options.secondHost) acceptAlsoAt(server, options.secondHost, port, closing.signal)
    return { host: options.host, port, afterStreams, close: closer(server, http2, closing) }
  },
}

/**
 * Makes node:http read the socket as a stream, which it does once anyone listens for 'data'.
 *
 * Node pauses its parser when a request arrives before the previous response has drained. Read natively, TLS still feeds the parser the
 * records it has buffered, so a large request after a large response fails with HPE_PAUSED and the client sees EOF.
 */
function parseFromStream(socket: Socket): void {
  const ignore = (): void => {}
  socket.on('data', ignore).off('data', ignore)
}

/** Timers run before I/O, so after a busy turn Node would close a connection whose next request has already arrived. */
function closeIfStillIdle(socket: Socket): void {
  const { bytesRead } = socket
  setImmediate(() => socket.bytesRead === bytesRead && socket.destroy())
}

async function bind(server: Server, { host, port }: ListenOptions): Promise<number> {
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => reject(new CodedError('ListenFailed', `Cannot listen on ${host}:${port}: ${messageOf(error)}`)))
    server.listen(port, host, resolve)
  })
  const address = server.address()
  return typeof address === 'object' && address ? address.port : port
}

/** Failure is not an error: macOS has only 127.0.0.1, and no pods that could connect. */
function acceptAlsoAt(server: Server, host: string, port: number, signal: AbortSignal): void {
  createTcpServer(tcpOptions, (socket) => server.emit('connection', socket))
    .on('error', () => {})
    .listen({ host, port, signal })
}

function closer(server: Server, http2: Http2Server, closing: AbortController): Listening['close'] {
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  return (graceMs) => {
    closing.abort()
    return new Promise((resolve) => {
      const cut = setTimeout(() => {
        for (const socket of sockets) socket.destroy()
      }, graceMs)
      // A connection with a response in progress becomes idle only later.
      const sweep = setInterval(() => server.closeIdleConnections(), sweepMs)
      server.close(() => {
        clearTimeout(cut)
        clearInterval(sweep)
        resolve()
      })
      http2.drain()
    })
  }
}
