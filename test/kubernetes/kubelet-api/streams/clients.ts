/** One client for each protocol. Each has a connection of its own, so that it can be reset. */

import { randomUUID } from 'node:crypto'
import { request } from 'node:http'
import { connect as connectHttp2, constants } from 'node:http2'
import { connect, type NetConnectOpts } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import WebSocket, { createWebSocketStream } from 'ws'
import { resetSocket } from '../../../../src/base/tcp-reset.js'
import { Calls } from '../../../../src/cluster/threads/remote/calls.js'
import { Poster } from '../../../../src/cluster/threads/remote/drivers/post.js'
import { SessionClient } from '../../../../src/cluster/threads/remote/session-client.js'
import { createHeaderCompression } from '../../../../src/kubernetes/http/drivers/compression.js'
import { spdyDictionary } from '../../../../src/kubernetes/http/spdy-dictionary.js'

/** How the end looked to the client. A bare tunnel has no way to tell. */
export type Outcome = 'complete' | 'cut' | 'unknown'

export interface Address {
  readonly to: NetConnectOpts
  readonly tls?: ConnectionOptions
}

function deferred<T>() {
  let resolve: (value: T) => void
  return Object.assign(new Promise<T>((settle) => (resolve = settle)), { resolve })
}

export class Client {
  /** The request has been written, the response or handshake has arrived, and the first data has. */
  readonly sent = deferred<void>()
  readonly opened = deferred<void>()
  readonly flowing = deferred<void>()
  readonly ended = deferred<Outcome>()
  outcome?: Outcome
  /** The status or error that came with the end. */
  detail = ''
  readonly raw
  readonly socket
  /** What pause() and resume() are called on. */
  source
  write: (bytes: Buffer, done: (error?: Error) => void) => void = (bytes, done) => this.socket.write(bytes, done)
  halfClose = () => void this.socket.end()
  close = () => void this.socket.destroy()
  /** Sends something that the protocol does not allow here. */
  misbehave = () => void this.socket.write('GET /version HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: other\r\n\r\n')

  constructor({ to, tls }: Address) {
    this.raw = connect(to).on('error', () => {})
    this.socket = tls ? connectTls({ ...tls, socket: this.raw }).on('error', () => {}) : this.raw
    this.source = this.socket
    this.socket.once(tls ? 'secureConnect' : 'connect', () => setImmediate(this.sent.resolve))
  }

  reset() {
    // The raw socket does not know of a TLS socket's shutdown. A reset during it would keep this process from ever exiting.
    if (!this.socket.writableEnded || this.socket.writableFinished) resetSocket(this.raw)
    this.socket.destroy()
  }

  end(outcome: Outcome, detail = '') {
    if (this.outcome) return
    this.outcome = outcome
    this.detail = detail
    for (const step of [this.sent, this.opened, this.flowing]) step.resolve()
    this.ended.resolve(outcome)
  }
}

export function http1(address: Address, path: string, { headers = {}, upload = false } = {}) {
  const client = new Client(address)
  const outgoing = request({ createConnection: () => client.socket, method: upload ? 'POST' : 'GET', path, headers })
  outgoing.on('error', (error) => client.end('cut', error.message))
  outgoing.on('response', (response) => {
    client.source = response.on('data', () => client.flowing.resolve()).on('error', () => {})
    response.on('close', () => client.end(response.complete && response.statusCode === 200 ? 'complete' : 'cut', `${response.statusCode}`))
    client.opened.resolve()
  })
  client.write = (bytes, done) => outgoing.write(bytes, done)
  if (upload) outgoing.write('x')
  else outgoing.end()
  return client
}

/** A stream of the control API on the command socket. The client's own connection is the one that holds the session. */
export function inSession(address: Address, method: string, fields = {}) {
  const client = new Client(address)
  const id = randomUUID()
  const poster = new Poster({ socketPath: address.to.path, path: '/troupe/v1/' })
  const calls = new Calls(new SessionClient(poster, id))
  let resumed: ReturnType<typeof deferred<void>> | undefined
  client.source = { pause: () => (resumed = deferred()), resume: () => resumed?.resolve() }
  async function read() {
    await calls.session.call({ method: 'session.open' })
    const call = calls.subscribe({ method, fields })
    await call.result
    client.opened.resolve()
    for await (const _ of calls.items(call)) {
      client.flowing.resolve()
      await resumed
    }
  }
  const cut = (error: Error) => client.end('cut', error.message)
  const hold = request({ createConnection: () => client.socket, method: 'POST', path: `/troupe/v1/session.hold?session=${id}` })
  hold.on('error', cut).end()
  hold.on('response', (response) => {
    response.on('error', () => {}).on('close', () => poster.close())
    read()
      .then(() => client.end('complete'), cut)
      .finally(() => poster.close())
  })
  return client
}

export function http2(address: Address, path: string, { upload = false } = {}) {
  const client = new Client({ ...address, tls: { ...address.tls, ALPNProtocols: ['h2'] } })
  const session = connectHttp2('https://server', { createConnection: () => client.socket }).on('error', () => {})
  const stream = session.request({ ':path': path, ':method': upload ? 'POST' : 'GET' }, { endStream: !upload }).on('error', () => {})
  let status = 0
  stream.on('response', (headers) => {
    status = headers[':status']
    client.opened.resolve()
  })
  client.source = stream.on('data', () => client.flowing.resolve())
  const end = () => client.end(status === 200 && !stream.rstCode && !client.socket.destroyed ? 'complete' : 'cut', `${status}`)
  stream.on('end', end).on('close', end)
  client.write = (bytes, done) => stream.write(bytes, done)
  client.close = () => {
    stream.close(constants.NGHTTP2_CANCEL)
    setImmediate(() => session.destroy())
  }
  client.misbehave = () => session.goaway(constants.NGHTTP2_PROTOCOL_ERROR)
  return client
}

/** Sends an Upgrade request, and calls `run` with the connection. */
export function upgraded(address: Address, path: string, headers = { upgrade: 'websocket' }, run = tunnel) {
  const client = new Client(address)
  request({ createConnection: () => client.socket, path, headers: { connection: 'Upgrade', ...headers } })
    .on('error', (error) => client.end('cut', error.message))
    .on('response', ({ statusCode }) => client.end('cut', `${statusCode}`))
    .on('upgrade', (_, socket, head) => {
      socket.unshift(head)
      run(client, socket)
    })
    .end()
  return client
}

function tunnel(client: Client, socket) {
  socket.on('data', () => client.flowing.resolve()).on('close', () => client.end('unknown'))
  client.opened.resolve()
}

/** Without `onMessage`, a normal closure counts as complete. */
export function webSocket(address: Address, path: string, protocols: string[] = [], onMessage = undefined) {
  const client = new Client(address)
  // As a plain header, because ws refuses the slash in Kubernetes' name for SPDY.
  const headers = protocols.length > 0 ? { 'sec-websocket-protocol': protocols.join(', ') } : {}
  const socket = new WebSocket(`ws://localhost${path}`, { createConnection: () => client.socket, headers })
  socket.on('upgrade', (response) => delete response.headers['sec-websocket-protocol'])
  socket.on('error', (error) => client.end('cut', error.message)).on('open', () => client.opened.resolve())
  socket.on('message', onMessage ?? ((message: Buffer) => message.length > 0 && client.flowing.resolve()))
  socket.on('close', (code) => setImmediate(() => client.end(code === 1000 && !onMessage ? 'complete' : 'cut', `closed with ${code}`)))
  client.source = socket
  client.write = (bytes, done) => socket.send(bytes, done)
  client.close = () => {
    socket.close(1000)
    setImmediate(() => client.socket.destroy())
  }
  client.misbehave = () => {
    for (let i = 0; i < 100 && socket.readyState === WebSocket.OPEN; i++) socket.send('0 not base64!')
  }
  return Object.assign(client, { webSocket: socket })
}

const uint32 = (value: number) => Buffer.from([value >>> 24, value >>> 16, value >>> 8, value])
const frame = (head: number, flags: number, payload: Buffer) =>
  Buffer.concat([uint32(head), uint32((flags << 24) | payload.length), payload])
const [synStream, synReply, rstStream] = [0x80030001, 0x80030002, 0x80030003]

/** What a session over SPDY needs: the headers of its streams, the index of the one that it writes to, and what it does with frames. */
export interface SpdySession {
  readonly streams: readonly Record<string, string>[]
  readonly input: number
  readonly first?: string
  /** It may print nothing, so it counts as flowing once the server has accepted its streams. */
  readonly isSilent?: boolean
  receive(client: Client, stream: number, bytes: Buffer, isLast: boolean): void
}

async function runSpdy(client: Client, connection, { streams, input, first, isSilent, receive }: SpdySession) {
  const idOf = (index: number) => 2 * index + 1
  let rest = Buffer.alloc(0)
  let accepted = 0
  client.source = connection.on('error', () => {})
  connection.on('close', () => client.end('cut', 'the connection closed')).on('end', () => client.end('cut', 'the connection ended'))
  connection.on('data', (bytes: Buffer) => {
    rest = Buffer.concat([rest, bytes])
    while (rest.length >= 8 && rest.length >= 8 + rest.readUIntBE(5, 3)) {
      const payload = rest.subarray(8, 8 + rest.readUIntBE(5, 3))
      const head = rest.readUInt32BE(0)
      if (head < 2 ** 31) receive(client, (head - 1) / 2, payload, (rest[4] & 1) === 1)
      else if (head === rstStream) receive(client, (payload.readUInt32BE(0) - 1) / 2, Buffer.alloc(0), true)
      else if (head === synReply && ++accepted === streams.length && isSilent) client.flowing.resolve()
      rest = rest.subarray(8 + payload.length)
    }
  })
  const compression = createHeaderCompression(spdyDictionary)
  for (const [index, headers] of streams.entries()) {
    const fields = Object.entries(headers).flatMap((pair) => pair.flatMap((text) => [uint32(text.length), Buffer.from(text)]))
    const block = await compression.compress(Buffer.concat([uint32(fields.length / 4), ...fields]))
    connection.write(frame(synStream, 0, Buffer.concat([uint32(idOf(index)), Buffer.alloc(6), block])))
  }
  compression.close()
  client.write = (bytes, done) => connection.write(frame(idOf(input), 0, bytes), done)
  client.halfClose = () => void connection.write(frame(idOf(input), 1, Buffer.alloc(0)))
  client.misbehave = () => void connection.write(frame(synStream, 0, Buffer.concat([uint32(99), Buffer.from('not compressed headers')])))
  if (first) client.write(Buffer.from(first), () => {})
  client.opened.resolve()
}

export function spdy(address: Address, path: string, protocol: string, session: SpdySession) {
  const headers = { upgrade: 'SPDY/3.1', 'x-stream-protocol-version': protocol }
  return upgraded(address, path, headers, (client, socket) => void runSpdy(client, socket, session))
}

export function spdyInWebSocket(address: Address, path: string, protocol: string, session: SpdySession) {
  const client = webSocket(address, path, [`SPDY/3.1+${protocol}`], () => {})
  client.webSocket.removeAllListeners('open').removeAllListeners('close')
  client.webSocket.on('open', () => void runSpdy(client, createWebSocketStream(client.webSocket), session))
  return client
}
