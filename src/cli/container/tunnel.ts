/**
 * Connections between the host and the container, as HTTP/2 streams on the container's standard input and output. They cross the virtual
 * machine of Docker Desktop or Podman, and only the process that started the container can use them.
 *
 * The host is the client. `/connect/TARGET` opens a connection in the container. `/accept/NAME` gets its response when a program in the
 * container connects to the listener of that name, and then carries that connection.
 */
import { once } from 'node:events'
import { type ClientHttp2Session, connect, constants, createServer, type Http2Stream, type ServerHttp2Stream } from 'node:http2'
import type { Server, Socket } from 'node:net'
import { Duplex, type Readable, type Writable } from 'node:stream'

/** HTTP/2 lets a stream have 64 KiB in flight by default, and Node refuses new streams when 10 MB are queued. */
const limits = { maxSessionMemory: 2048, settings: { initialWindowSize: 1 << 20 } }
const connectionWindowBytes = 1 << 26
const discardedBytesMax = 1 << 20

/**
 * Node's HTTP/2 does not read while a write is pending, so two ends that both wait for a full pipe would wait for ever. Writes therefore
 * complete at once. Flow control limits what is queued.
 */
function transport(readable: Readable, writable: Writable): Duplex {
  const duplex = new Duplex({
    read() {},
    write(chunk, _, done) {
      writable.write(chunk)
      done()
    },
  })
  for (const stream of [readable, writable, duplex]) stream.on('error', () => {})
  readable.on('data', (chunk) => duplex.push(chunk)).once('close', () => duplex.push(null))
  return duplex
}

/**
 * Joins a connection and a stream. Each direction ends by itself. If the connection breaks, the stream is ended and not reset, unless
 * the other side goes on sending: an HTTP/2 server ends the whole session after a thousand resets in quick succession.
 */
function relay(socket: Duplex, stream: Http2Stream): void {
  socket.on('error', () => {}).pipe(stream)
  stream.on('error', () => {}).pipe(socket)
  stream.once('close', () => socket.end(() => socket.destroy()))
  socket.once('close', () => {
    let discarded = 0
    stream.unpipe(socket).end()
    stream.on('data', (chunk: Buffer) => {
      discarded += chunk.length
      if (discarded > discardedBytesMax) stream.close(constants.NGHTTP2_CANCEL)
    })
    stream.resume()
  })
}

/** The host's end. Sockets that are given to it must allow half-open connections. */
export class Tunnel {
  readonly #session: ClientHttp2Session

  constructor(readable: Readable, writable: Writable) {
    this.#session = connect('http://container', { ...limits, createConnection: () => transport(readable, writable) })
    // If the session fails, the agent gets the end of its input and exits.
    this.#session.once('close', () => writable.end())
    this.#session.on('error', () => {}).once('connect', (session) => session.setLocalWindowSize(connectionWindowBytes))
  }

  /** Continues a connection at `target` in the container. */
  forward(socket: Socket, target: string): void {
    const stream = this.#open(`/connect/${target}`)
    if (stream) relay(socket, stream)
    else socket.destroy()
  }

  /** Continues each connection to the container's listener `name` on a socket from `dial`. */
  accept(name: string, dial: () => Duplex): void {
    const stream = this.#open(`/accept/${name}`)
    stream?.once('response', () => {
      this.accept(name, dial)
      relay(dial(), stream)
    })
  }

  #open(path: string): Http2Stream | undefined {
    if (this.#session.closed || this.#session.destroyed) return undefined
    return this.#session.request({ ':method': 'POST', ':path': path }).on('error', () => {})
  }
}

export interface TunnelEnd {
  /** Opens the connection for `/connect/TARGET`. */
  dial(target: string): Socket
  readonly listeners: ReadonlyMap<string, Server>
}

/** The container's end. Resolves when the host has closed the tunnel or died. Its sockets must allow half-open connections. */
export async function serveTunnel(readable: Readable, writable: Writable, { dial, listeners }: TunnelEnd): Promise<void> {
  const backlogs = new Map([...listeners].map(([name, listener]) => [name, backlogOf(listener)]))
  const server = createServer(limits).on('session', (session) => session.setLocalWindowSize(connectionWindowBytes))
  server.on('stream', async (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {})
    const [, verb, name = ''] = String(headers[':path']).split('/')
    const socket = verb === 'connect' ? dial(name) : await backlogs.get(name)?.()
    if (!socket || stream.destroyed) {
      socket?.destroy()
      return
    }
    stream.respond()
    relay(socket, stream)
  })
  await new Promise((resolve) => {
    server.on('session', (session) => session.once('close', resolve)).emit('connection', transport(readable, writable))
    readable.once('close', resolve)
  })
}

/** Returns a function that resolves with the listener's next connection. It has one caller at a time. */
function backlogOf(listener: Server): () => Promise<Socket | undefined> {
  const waiting = new Set<Socket>()
  listener.on('connection', (socket) => waiting.add(socket.on('error', () => {}).once('close', () => waiting.delete(socket))))
  return async () => {
    while (waiting.size === 0) await once(listener, 'connection')
    const [next] = waiting
    if (next) waiting.delete(next)
    return next
  }
}
