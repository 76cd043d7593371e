/** Connections that are taken over: WebSockets (ws) and bare streams after a 101 (SPDY, proxied upgrades). HTTP/1.1 only. */

import { type IncomingMessage, ServerResponse, STATUS_CODES } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { type WebSocket, WebSocketServer } from 'ws'
import { lingerMsMax } from '../../../base/linger.js'
import { isDisconnected } from '../../../base/tcp-reset.js'
import type { HttpRequest, HttpResponse, Serve } from '../listener.js'
import { duplexOf } from './byte-duplex.js'
import { ownTurn } from './own-turn.js'
import { http1Writer } from './response-writer.js'
import { discard, sendResponse } from './send-response.js'
import { messageSocket, webSocketOptions } from './websocket.js'

export function createUpgrader(serve: Serve, closing: AbortSignal, toHttpRequest: (request: IncomingMessage) => HttpRequest) {
  const sockets = new WebSocketServer({ noServer: true, clientTracking: false, ...webSocketOptions })
  const chosen = new WeakMap<IncomingMessage, Extract<HttpResponse, { type: 'websocket' }>>()
  sockets.on('headers', (lines, request) => {
    const { protocol, headers = {} } = chosen.get(request) ?? {}
    if (protocol) lines.push(`Sec-WebSocket-Protocol: ${protocol}`)
    for (const [name, value] of Object.entries(headers)) for (const one of [value].flat()) lines.push(`${name}: ${one}`)
  })
  async function upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const incoming = toHttpRequest(request)
    // As for any other request, a client that ends its side before the response is gone.
    const leave = (): void => void socket.destroy()
    const abort = (): void => incoming.abort()
    socket.on('error', leave).once('end', leave).once('close', abort)
    destroyAfterReset(socket)
    await ownTurn()
    const reply = await serve(incoming)
    if (socket.destroyed) return discard(reply)
    switch (reply.type) {
      case 'websocket':
        socket.off('end', leave)
        chosen.set(request, reply)
        // The protocol has been chosen, and ws would refuse the slash in "SPDY/3.1+portforward.k8s.io".
        delete request.headers['sec-websocket-protocol']
        return sockets.handleUpgrade(request, socket, head, (websocket) => {
          socket.off('close', abort)
          const running = runWebSocket(websocket, reply)
          websocket.once('close', (code) => (code === noCloseFrame ? abort() : lingerUntil(running, abort)))
        })
      case 'raw': {
        socket.off('end', leave).write(`HTTP/1.1 101 ${STATUS_CODES[101]}\r\n${headerLines(reply.headers)}\r\n`)
        if (head.length > 0) socket.unshift(head)
        const running = runRaw(socket, reply)
        socket.off('close', abort).once('close', () => (socket.readableEnded ? lingerUntil(running, abort) : abort()))
        return running
      }
      default:
        return sendResponse(incoming, http1Writer(responseOn(request, socket as Socket)), reply, closing)
    }
  }
  return {
    upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => upgrade(request, socket, head).catch(() => socket.destroy()),
  }
}

/** RFC 6455 section 7.4.1. */
const noCloseFrame = 1006

/** Gives a handler time to deliver what its client sent before closing. */
function lingerUntil(running: Promise<void>, abort: () => void): void {
  const timer = setTimeout(abort, lingerMsMax).unref()
  void running.then(() => {
    clearTimeout(timer)
    abort()
  })
}

const resetCheckMs = 1_000

/** Node does not see a reset on a socket that it is not reading. */
function destroyAfterReset(socket: Duplex): void {
  const timer = setInterval(() => socket.writable && isDisconnected(socket) && socket.destroy(), resetCheckMs).unref()
  socket.once('close', () => clearInterval(timer))
}

/** An ordinary response on a socket that node:http has let go of. */
function responseOn(request: IncomingMessage, socket: Socket): ServerResponse {
  const response = new ServerResponse(request).on('error', () => {})
  response.assignSocket(socket)
  response.shouldKeepAlive = false
  socket.on('drain', () => response.emit('drain')).resume()
  return response.once('finish', () => socket.end())
}

async function runWebSocket(websocket: WebSocket, { protocol, run }: Extract<HttpResponse, { type: 'websocket' }>): Promise<void> {
  websocket.on('error', () => websocket.terminate())
  const socket = messageSocket(websocket, protocol)
  try {
    await run(socket)
    socket.close()
  } catch {
    websocket.close(1011)
  }
}

async function runRaw(socket: Duplex, { run }: Extract<HttpResponse, { type: 'raw' }>): Promise<void> {
  try {
    await run(duplexOf(socket))
    socket.end()
  } catch {
    socket.destroy()
  }
}

function headerLines(headers: Record<string, string | readonly string[]>): string {
  return Object.entries(headers)
    .flatMap(([name, value]) => [value].flat().map((one) => `${name}: ${one}\r\n`))
    .join('')
}
