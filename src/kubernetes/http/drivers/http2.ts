/** Serves the TLS connections that negotiated HTTP/2, with node:http2. */

import { constants, createServer, type IncomingHttpHeaders, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2'
import type { TLSSocket } from 'node:tls'
import { relayedSocket } from '../../../base/machine/relayed-socket.js'
import type { HttpRequest, ListenOptions } from '../listener.js'
import type { ClientVerifier } from './client-verifier.js'
import { httpLimits } from './http-limits.js'
import { Http2Request, type Peer } from './http2-request.js'
import type { ResponseWriter } from './response-writer.js'

export type Respond = (incoming: HttpRequest, writer: ResponseWriter) => Promise<void>

export interface Http2Server {
  accept(socket: TLSSocket): void
  /** Sends GOAWAY on every connection. Requests in progress may finish. */
  drain(): void
}

/** A connection is closed when its handlers, reset requests included, exceed the stream limit by this factor (CVE-2023-44487). */
const handlersPerStreamMax = 4
const windowBytesMax = 2 ** 31 - 1

export function createHttp2Server(options: ListenOptions, verifier: ClientVerifier, respond: Respond): Http2Server {
  const { streamsMax = httpLimits.streamsMaxDefault, idleTimeoutMs = httpLimits.idleTimeoutMs } = options
  const server = createServer({
    settings: {
      maxConcurrentStreams: streamsMax,
      initialWindowSize: httpLimits.streamWindowBytes,
      maxFrameSize: httpLimits.streamWindowBytes,
      maxHeaderListSize: httpLimits.headerBytesMax,
    },
    maxHeaderListPairs: httpLimits.headerFieldsMax,
    maxSendHeaderBlockLength: httpLimits.headerBytesMax,
    // In MB. Unsent responses count, so with Node's default of 10 one large list makes the connection refuse other requests.
    maxSessionMemory: 4096,
  })
  const sessions = new Set<ServerHttp2Session>()
  function serve(session: ServerHttp2Session, peer: Peer): void {
    sessions.add(session)
    session.once('close', () => sessions.delete(session))
    session.setLocalWindowSize(Math.min(windowBytesMax, streamsMax * httpLimits.streamWindowBytes))
    closeWhenIdle(session, idleTimeoutMs)
    let handlers = 0
    session.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, _flags: number, rawHeaders: string[] = []) => {
      const request = new Http2Request(stream, headers, rawHeaders, peer)
      if (handlers > handlersPerStreamMax * streamsMax)
        return session.destroy(new Error('too many reset requests'), constants.NGHTTP2_ENHANCE_YOUR_CALM)
      if (options.shouldGoAway?.()) session.close()
      handlers++
      void respond(request, request).finally(() => handlers--)
    })
  }
  return {
    accept(socket) {
      // The session is created synchronously.
      server.once('session', (session) => serve(session, peerOf(socket, verifier)))
      server.emit('connection', relayedSocket(socket))
    },
    drain() {
      for (const session of sessions) session.close()
    },
  }
}

function peerOf(socket: TLSSocket, verifier: ClientVerifier): Peer {
  return {
    certificate: verifier.of(socket),
    remote: `${socket.remoteAddress}:${socket.remotePort}`,
    local: `${socket.localAddress}:${socket.localPort}`,
  }
}

/** Idle means no open stream. Node's session timeout would also fire during a quiet watch. */
function closeWhenIdle(session: ServerHttp2Session, timeoutMs: number): void {
  let open = 0
  const timer = setTimeout(() => open === 0 && session.destroy(), timeoutMs).unref()
  const closed = (): void => {
    if (--open === 0 && !session.destroyed) timer.refresh()
  }
  session.on('stream', (stream) => {
    open++
    stream.on('close', closed)
  })
  session.once('close', () => clearTimeout(timer))
}
