/** Serves the page, its calls over HTTP and its streams over WebSocket. See protocol/api.ts. */

import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createWebSocketStream, type WebSocket, WebSocketServer } from 'ws'
import { readAtMost } from '../../../base/bytes.js'
import { CodedError, codeOf, messageOf, type WireError } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import { respondToPings } from '../../../base/websocket-pings.js'
import { type StreamFrame, subprotocol } from '../protocol/api.js'
import { type Credentials, checkSource } from './access.js'
import type { Asset } from './assets.js'

type Call = (params: never, signal: AbortSignal) => Promise<unknown>
type Stream = (params: never, signal: AbortSignal, input: never) => AsyncIterable<unknown>

export type RouteTable = Readonly<Record<string, { readonly calls: Record<string, Call>; readonly streams: Record<string, Stream> }>>

export interface Site {
  readonly routes: RouteTable
  readonly assets: ReadonlyMap<string, Asset>
  readonly credentials: Credentials
}

const messageMiBMax = 4
const streamsMax = 256
const unreadMessagesMax = 1024

const securityHeaders = {
  // xterm.js writes style elements.
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self'; connect-src 'self'; " +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-store',
}

const statuses: Readonly<Record<string, number>> = {
  Unauthorized: 401,
  Forbidden: 403,
  NotFound: 404,
  RequestEntityTooLarge: 413,
  TooManyRequests: 429,
  Internal: 500,
}

const wireError = (error: unknown): WireError => ({ code: codeOf(error) ?? 'Internal', message: messageOf(error) })
const statusOf = (error: unknown): number => statuses[wireError(error).code] ?? 400

export async function listen(site: Site, port: number): Promise<{ readonly port: number; close(): Promise<void> }> {
  const sockets = new WebSocketServer({
    noServer: true,
    autoPong: false,
    maxPayload: messageMiBMax * 2 ** 20,
    handleProtocols: () => subprotocol,
  })
  const server = createServer((request, response) => {
    respond(site, request, response).catch((error: unknown) => sendJson(response, statusOf(error), { error: wireError(error) }))
  })
  server.on('upgrade', (request, socket, head) => {
    socket.on('error', () => socket.destroy())
    try {
      checkSource(request)
      site.credentials.check(request.headers['sec-websocket-protocol']?.split(',')[1]?.trim())
      if (sockets.clients.size >= streamsMax) throw new CodedError('TooManyRequests', `More than ${streamsMax} streams are open`)
      const stream = findRoute(site.routes, request, (group) => group.streams)
      sockets.handleUpgrade(request, socket, head, (webSocket) => void runStream(stream, webSocket))
    } catch (error) {
      const status = statusOf(error)
      socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n${messageOf(error)}`, () => socket.destroy())
    }
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    async close() {
      for (const client of sockets.clients) client.terminate()
      server.close().closeAllConnections()
      await once(server, 'close')
    },
  }
}

function findRoute<T>(routes: RouteTable, { url = '' }: IncomingMessage, pick: (group: RouteTable[string]) => Record<string, T>): T {
  const [, groupName = '', name = ''] = /^\/api\/(\w+)\/(\w+)$/.exec(url) ?? []
  const group = Object.hasOwn(routes, groupName) && routes[groupName]
  if (!group || !Object.hasOwn(pick(group), name)) throw new CodedError('NotFound', 'No such route')
  return pick(group)[name] as T
}

function send(response: ServerResponse, status: number, type: string, body: string | Buffer): void {
  response.writeHead(status, { ...securityHeaders, 'content-type': `${type}; charset=utf-8` }).end(body)
}

const sendJson = (response: ServerResponse, status: number, body: object): void =>
  send(response, status, 'application/json', JSON.stringify(body))

async function respond({ routes, assets, credentials }: Site, request: IncomingMessage, response: ServerResponse): Promise<void> {
  checkSource(request)
  if (request.method !== 'POST') {
    const asset = ['GET', 'HEAD'].includes(request.method ?? '') && assets.get(request.url?.split('?')[0] ?? '')
    if (!asset) throw new CodedError('NotFound', 'No such page')
    return send(response, 200, asset.type, asset.body)
  }
  const secret = /^Bearer (.+)$/.exec(request.headers.authorization ?? '')?.[1]
  if (request.url === '/api/session') return sendJson(response, 200, { result: credentials.exchange(secret) })
  credentials.check(secret)
  const call = findRoute(routes, request, (group) => group.calls)
  const left = new AbortController()
  response.once('close', () => left.abort())
  sendJson(response, 200, { result: await call(parseObject(await readBody(request)) as never, left.signal) })
}

async function readBody(request: AsyncIterable<Buffer>): Promise<string> {
  const body = await readAtMost(request, messageMiBMax * 2 ** 20, { drain: true })
  if (!body) throw new CodedError('RequestEntityTooLarge', `The request is larger than ${messageMiBMax} MiB`)
  return Buffer.from(body.buffer).toString()
}

function parseObject(text: string): object {
  try {
    const value: unknown = JSON.parse(text)
    if (isRecord(value)) return value
  } catch {
    // Reported below.
  }
  throw new CodedError('BadRequest', 'The request must be a JSON object')
}

/** Each item is requested only when the one before has been written, so a slow page slows the producer. */
async function runStream(stream: Stream, socket: WebSocket): Promise<void> {
  const left = new AbortController()
  socket.once('close', () => left.abort())
  respondToPings(socket)
  const messages = createWebSocketStream(socket, { readableObjectMode: true, readableHighWaterMark: unreadMessagesMax }).on('error', () =>
    left.abort(),
  )
  // A paused socket would not see the page leave.
  socket.on('message', () => socket.isPaused && socket.terminate())
  const write = (frame: StreamFrame<unknown>) => new Promise((done) => socket.send(JSON.stringify(frame), done))
  async function* parsed(): AsyncGenerator<object> {
    for await (const message of messages.iterator({ destroyOnReturn: false })) yield parseObject(String(message))
  }
  try {
    const input = parsed()
    const params = await input.next()
    if (params.done) return
    for await (const item of stream(params.value as never, left.signal, input as never)) {
      if (left.signal.aborted) return
      await write({ item })
    }
    await write({ end: true })
  } catch (error) {
    await write({ error: wireError(error) })
  } finally {
    left.abort()
    socket.close()
  }
}
