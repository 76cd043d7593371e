/**
 * A minimal HTTPS client for benchmarks. It shares the machine with the server, so it parses as little as possible to save CPU. Each
 * Connection uses exactly one socket.
 */
import { once } from 'node:events'
import { connect as connectTls, type TLSSocket } from 'node:tls'

interface Kubeconfig {
  readonly clusters: readonly { readonly cluster: { readonly server: string; readonly 'certificate-authority-data': string } }[]
  readonly users: readonly { readonly user: { readonly 'client-certificate-data': string; readonly 'client-key-data': string } }[]
}

/** The API server's address and the client's credentials. */
export interface Access {
  readonly server: string
  readonly ca: Buffer
  readonly cert: Buffer
  readonly key: Buffer
}

export interface Answer {
  readonly status: number
  readonly body: Buffer
}

export interface Connection {
  /** Rejects if no complete response arrives within 10 s. */
  send(method: string, path: string, body?: unknown): Promise<Answer>
  /**
   * Opens a watch and calls `onEvent` with the object name of each event. Resolves once the watch is open. Rejects unless the status is
   * 200.
   */
  watch(path: string, onEvent: (name: string) => void): Promise<void>
  close(): void
}

/** Parses the text of cluster.kubeconfig, which is JSON. */
export function accessOf(kubeconfig: string): Access {
  const { clusters, users } = JSON.parse(kubeconfig) as Kubeconfig
  const [cluster, user] = [clusters[0]?.cluster, users[0]?.user]
  if (!cluster || !user) throw new Error('Cannot read the kubeconfig: it names no cluster or no user')
  const decode = (text: string) => Buffer.from(text, 'base64')
  return {
    server: cluster.server,
    ca: decode(cluster['certificate-authority-data']),
    cert: decode(user['client-certificate-data']),
    key: decode(user['client-key-data']),
  }
}

const timeoutMs = 10_000
const headEnd = Buffer.from('\r\n\r\n')
const lastChunk = Buffer.from('\r\n0\r\n\r\n')
const [newline, carriageReturn] = [10, 13]
const lineEndBytes = 2
const nameMark = Buffer.from('"name":"')
const quote = 34

export function connect(access: Access): Connection {
  const connection = new Http1(access)
  return {
    send: (method, path, body) => connection.send(method, path, body),
    watch: (path, onEvent) => connection.watch(path, onEvent),
    close: () => connection.close(),
  }
}

/** Decodes chunked transfer encoding. A chunk boundary may fall in the middle of an event. */
class Chunks {
  readonly #onPiece: (piece: Buffer) => void
  #size = 0
  /** Bytes remaining in the current chunk, including its trailing CRLF. */
  #left = 0

  constructor(onPiece: (piece: Buffer) => void) {
    this.#onPiece = onPiece
  }

  take(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      if (this.#left > 0) {
        const end = Math.min(bytes.length, at + this.#left)
        const piece = bytes.subarray(at, Math.min(end, at + this.#left - lineEndBytes))
        if (piece.length > 0) this.#onPiece(piece)
        this.#left -= end - at
        at = end
        continue
      }
      const byte = bytes[at++] as number
      if (byte === newline) {
        this.#left = this.#size + lineEndBytes
        this.#size = 0
      } else if (byte !== carriageReturn) this.#size = this.#size * 16 + Number.parseInt(String.fromCharCode(byte), 16)
    }
  }
}

/** Extracts object names from a watch stream. Assumes that the events have no other field called "name". */
export class EventNames {
  readonly #onEvent: (name: string) => void
  /** Unconsumed bytes that may hold the start of a name. */
  #rest: Buffer = Buffer.alloc(0)

  constructor(onEvent: (name: string) => void) {
    this.#onEvent = onEvent
  }

  take(piece: Buffer): void {
    const bytes = this.#rest.length > 0 ? Buffer.concat([this.#rest, piece]) : piece
    let from = 0
    for (;;) {
      const mark = bytes.indexOf(nameMark, from)
      const end = mark < 0 ? -1 : bytes.indexOf(quote, mark + nameMark.length)
      if (end < 0) {
        const restFrom = mark < 0 ? Math.max(from, bytes.length - nameMark.length + 1) : mark
        this.#rest = bytes[bytes.length - 1] === newline ? bytes.subarray(bytes.length) : Buffer.from(bytes.subarray(restFrom))
        return
      }
      this.#onEvent(bytes.toString('latin1', mark + nameMark.length, end))
      from = end
    }
  }
}

/** HTTP/1.1 on one socket, one request at a time. A broken socket is replaced for the next request. */
class Http1 {
  readonly #access: Access
  #socket: TLSSocket | undefined
  #last: Promise<unknown> = Promise.resolve()

  constructor(access: Access) {
    this.#access = access
  }

  send(method: string, path: string, body: unknown): Promise<Answer> {
    const answer = this.#last.then(() => this.#exchange(method, path, body))
    this.#last = answer.catch(() => {})
    return answer
  }

  close(): void {
    this.#socket?.destroy()
  }

  async #exchange(method: string, path: string, body: unknown): Promise<Answer> {
    const socket = (this.#socket ??= await open(this.#access))
    try {
      return await new Promise<Answer>((resolve, reject) => {
        const answer = new Incoming()
        socket.on('data', (chunk: Buffer) => answer.take(chunk) && resolve(answer))
        socket.once('close', () => reject(new Error(`Cannot ${method} ${path}: the connection broke`)))
        socket.setTimeout(timeoutMs)
        socket.write(requestOf(this.#access, method, path, body))
      })
    } catch (error) {
      this.#socket = undefined
      throw error
    } finally {
      socket.removeAllListeners('data').removeAllListeners('close').setTimeout(0)
    }
  }

  async watch(path: string, onEvent: (name: string) => void): Promise<void> {
    const socket = (this.#socket ??= await open(this.#access))
    socket.write(requestOf(this.#access, 'GET', path, undefined))
    await new Promise<void>((resolve, reject) => {
      let head: Buffer | undefined = Buffer.alloc(0)
      const names = new EventNames(onEvent)
      const chunks = new Chunks((piece) => names.take(piece))
      socket.once('close', () => reject(new Error(`Cannot watch ${path}: the connection broke`)))
      socket.on('data', (chunk: Buffer) => {
        let from = 0
        if (head) {
          const known = head.length
          head = Buffer.concat([head, chunk])
          const end = head.indexOf(headEnd)
          if (end < 0) return
          if (statusOf(head) !== 200) return reject(new Error(`Cannot watch ${path}: status ${statusOf(head)}`))
          from = end + headEnd.length - known
          head = undefined
          resolve()
        }
        chunks.take(chunk.subarray(from))
      })
    })
  }
}

/** Opens a TLS connection and offers these ALPN protocols. */
export async function open({ server, ca, cert, key }: Access, protocols?: string[]): Promise<TLSSocket> {
  const { hostname, port } = new URL(server)
  const socket = connectTls({ host: hostname, port: Number(port), ca, cert, key, ...(protocols ? { ALPNProtocols: protocols } : {}) })
  await once(socket, 'secureConnect', { signal: AbortSignal.timeout(timeoutMs) })
  // Timeouts and errors are reported through the socket's close event.
  socket.on('timeout', () => socket.destroy())
  return socket.setNoDelay(true).on('error', () => {})
}

function requestOf({ server }: Access, method: string, path: string, body: unknown): string {
  const head = `${method} ${path} HTTP/1.1\r\nhost: ${new URL(server).host}\r\naccept: application/json\r\n`
  if (body === undefined) return `${head}\r\n`
  const text = JSON.stringify(body)
  return `${head}content-type: application/json\r\ncontent-length: ${Buffer.byteLength(text)}\r\n\r\n${text}`
}

const statusOf = (head: Buffer): number => Number(head.toString('latin1', 9, 12))

/** Parses a response incrementally. */
class Incoming implements Answer {
  status = 0
  readonly #chunks: Buffer[] = []
  #size = 0
  /** The offsets of the body's start and, if there is a Content-Length header, its end. */
  #from = 0
  #to: number | undefined

  /** Returns true once the response is complete. */
  take(chunk: Buffer): boolean {
    this.#chunks.push(chunk)
    this.#size += chunk.length
    if (this.#from === 0 && !this.#readHead()) return false
    if (this.#to !== undefined) return this.#size >= this.#to
    // Bodies contain no CRLF, so the terminating chunk can be recognized by its bytes.
    if (chunk.length < lastChunk.length) this.#chunks.splice(0, this.#chunks.length, Buffer.concat(this.#chunks))
    return this.#chunks.at(-1)?.subarray(-lastChunk.length).equals(lastChunk) ?? false
  }

  #readHead(): boolean {
    const head = Buffer.concat(this.#chunks)
    const end = head.indexOf(headEnd)
    if (end < 0) return false
    this.status = statusOf(head)
    this.#from = end + headEnd.length
    const length = /\r\ncontent-length: (\d+)/i.exec(head.toString('latin1', 0, end))?.[1]
    if (length !== undefined) this.#to = this.#from + Number(length)
    return true
  }

  get body(): Buffer {
    const body = Buffer.concat(this.#chunks).subarray(this.#from)
    return this.#to === undefined ? joined(body) : body
  }
}

function joined(chunked: Buffer): Buffer {
  const parts: Buffer[] = []
  for (let at = 0; ;) {
    const line = chunked.indexOf(newline, at)
    const size = Number.parseInt(chunked.toString('latin1', at, line), 16)
    if (size === 0) return Buffer.concat(parts)
    parts.push(chunked.subarray(line + 1, line + 1 + size))
    at = line + 1 + size + 2
  }
}

/** Opens `count` connections in advance, so that no measurement includes a handshake. */
export function connectAll(access: Access, count: number, connector: (access: Access) => Promise<Connection>): Promise<Connection[]> {
  return Promise.all(
    Array.from({ length: count }, async () => {
      const connection = await connector(access)
      await ask(connection, 'GET', '/version')
      return connection
    }),
  )
}

/** Like `send`, but returns only the body, and rejects unless the status indicates success. */
export async function ask(connection: Connection, method: string, path: string, body?: unknown): Promise<Buffer> {
  const answer = await connection.send(method, path, body)
  if (answer.status >= 300) throw new Error(`Cannot ${method} ${path}: status ${answer.status}: ${answer.body.toString().slice(0, 300)}`)
  return answer.body
}
