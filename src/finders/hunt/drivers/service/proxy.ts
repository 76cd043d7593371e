/**
 * The HTTP proxy between the operator and the mock of an outside service. It passes each call to the current run's handler, which can
 * inject a fault. Whatever host a request names, it is forwarded only to that service.
 */

import { EventEmitter, once } from 'node:events'
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { sendRequest } from '../../../../base/machine/http-request.js'
import type { CallHandler, HttpHeaders, HttpRequest, HttpResponse, OutsideService } from '../../service/http.js'
import { AnyMethodConnection, restoreMethod } from './any-method.js'
import type { ServiceCommand } from './command.js'

const bodyMiBMax = 64
/** The default limit of Go's HTTP server. */
const headerMiBMax = 1
const maxHeaderSize = headerMiBMax * 2 ** 20
/** A call that has had no response for this long, while the service is idle, is assumed to be a long poll. */
const responseMsMax = 2_000
/** These hop-by-hop headers are dropped, unless a signature covers them. All others are passed on, including Host. */
const connectionHeaders = ['connection', 'keep-alive', 'transfer-encoding', 'expect', 'upgrade', 'proxy-connection']

const without = (names: readonly string[], headers: HttpHeaders): OutgoingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !names.includes(name)))

/** A repeated header becomes a list. Node's `headers` would join or drop its values. */
const headersOf = ({ headersDistinct }: IncomingMessage): HttpHeaders =>
  Object.fromEntries(Object.entries(headersDistinct).map(([name, values = []]) => [name, values.length === 1 ? values[0] : values]))

/** The words of a request's signature, which name the headers that it covers: AWS's and Google's, or one by RFC 9421 or its drafts. */
function signedWords({ target, headers }: HttpRequest): string[] {
  const inQuery = /[?&][\w-]*SignedHeaders=([^&]*)/i.exec(target)?.[1]?.replace(/%3B/gi, ';')
  return [inQuery, headers['authorization'], headers['signature-input'], headers['signature']]
    .join()
    .toLowerCase()
    .split(/[^a-z-]+/)
}

export class ServiceProxy implements OutsideService {
  readonly problems = new Set<string>()
  readonly server: Server
  readonly #command: ServiceCommand
  readonly #host: string
  /** When each call that has no response yet arrived. */
  readonly #open = new Map<ServerResponse, number>()
  /** Undefined between runs. */
  #handler: CallHandler | undefined
  readonly #runs = new EventEmitter().setMaxListeners(0)
  #port = 0
  /** True while the service has been started but not used, so that restart() can keep it. */
  #isFresh = false

  /** `host` is the address at which the operator reaches this machine's loopback. */
  constructor(command: ServiceCommand, host: string) {
    this.#command = command
    this.#host = host
    // Closing an idle connection could break a call that is just being sent, which would be a fault that nobody injected.
    this.server = createServer({ keepAliveTimeout: 0, requireHostHeader: false, maxHeaderSize }, (request, response) => {
      this.#open.set(response, performance.now())
      restoreMethod(request)
      this.#serve(request, response)
        .catch(() => response.destroy())
        .finally(() => this.#open.delete(response))
    })
    this.server.maxHeadersCount = 0
    const [parse] = this.server.listeners('connection')
    this.server
      .removeAllListeners('connection')
      .on('connection', (socket: Socket) => parse?.call(this.server, new AnyMethodConnection(socket)))
    this.server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
      if (error.code === 'HPE_HEADER_OVERFLOW')
        this.problems.add(`A call to the service had more than ${headerMiBMax} MiB of headers, which hunt refuses.`)
      else if (error.code?.startsWith('HPE_') && error.code !== 'HPE_INVALID_EOF_STATE')
        this.problems.add("The operator sent something other than plain HTTP/1.1 to the service's address, such as TLS or gRPC.")
      socket.destroy()
    })
  }

  get port(): number {
    return this.#port
  }

  get url(): string {
    return `http://${this.#host}:${this.#port}`
  }

  get directUrl(): string {
    return `http://127.0.0.1:${this.#command.port ?? 0}`
  }

  async open(signal: AbortSignal): Promise<void> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening')
    this.#port = (this.server.address() as AddressInfo).port
    await this.#command.restart(signal)
    this.#isFresh = true
  }

  async close(): Promise<void> {
    this.server.close().closeAllConnections()
    // If the server cannot be stopped, restart() has already reported that. The error must not make the hunt lose its result.
    await this.#command.stop().catch(() => {})
  }

  async restart(signal: AbortSignal): Promise<void> {
    this.#handler = undefined
    const isFresh = this.#isFresh && !this.failure()
    this.#isFresh = false
    if (!isFresh) await this.#command.restart(signal)
  }

  handle(handler: CallHandler, ended: AbortSignal): void {
    this.#handler = handler
    ended.addEventListener('abort', () => (this.#handler = undefined), { once: true })
    this.#runs.emit('start', handler)
  }

  failure(): string | undefined {
    return this.#command.failure
  }

  isAwaited(): boolean {
    const times = [...this.#open.values()]
    return times.some((since) => performance.now() - since < responseMsMax) || (times.length > 0 && this.#command.isComputing())
  }

  async forward(request: HttpRequest, signal: AbortSignal): Promise<HttpResponse> {
    const { method, target, headers, body } = request
    const { port } = this.#command
    if (port === undefined) throw new Error('The service is not running')
    this.#isFresh = false
    const signed = signedWords(request)
    // Hunt reads ids and credentials in the response, so it must not be compressed.
    const dropped = [...connectionHeaders, 'accept-encoding'].filter((name) => !signed.includes(name))
    const sent = without(dropped, headers)
    const hasBody = body.length > 0 || 'transfer-encoding' in headers
    if (hasBody && !sent['transfer-encoding']) sent['content-length'] = String(body.length)
    const service = { host: '127.0.0.1', port, agent: false, maxHeaderSize }
    const response = await sendRequest({ ...service, method, path: target, headers: sent, body, signal })
    return { status: response.statusCode ?? 502, headers: headersOf(response), body: response }
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const closed = new AbortController()
    response.once('close', () => closed.abort())
    // Between runs, a call waits for the next run. If its process is killed, the connection closes and ends the wait.
    const [handler]: CallHandler[] = this.#handler ? [this.#handler] : await once(this.#runs, 'start', { signal: closed.signal })
    const request = await this.#read(incoming)
    if (typeof request === 'string') {
      this.problems.add(request)
      response.writeHead(501, { connection: 'close' }).end(`${request}\n`)
      return
    }
    const { status, headers, body } = await (handler as CallHandler)(request, closed.signal)
    this.#open.delete(response)
    response.writeHead(status, without(connectionHeaders, headers)).flushHeaders()
    await pipeline(body, response)
  }

  /** The request, or why it cannot be forwarded. */
  async #read(incoming: IncomingMessage): Promise<HttpRequest | string> {
    const { method = 'GET', url: target = '/', headers } = incoming
    if (!target.startsWith('/')) return "The operator used the service's address as an HTTP proxy. Hunt forwards only to the service."
    if (headers.upgrade?.toLowerCase() === 'websocket') return 'The operator tried to open a WebSocket to the service, which hunt refuses.'
    const chunks: Buffer[] = []
    let size = 0
    for await (const chunk of incoming) {
      size += chunk.length
      if (size <= bodyMiBMax * 2 ** 20) chunks.push(chunk)
    }
    if (size > bodyMiBMax * 2 ** 20) return `A call to the service had a body of more than ${bodyMiBMax} MiB, which hunt refuses.`
    return { method, target, headers: headersOf(incoming), body: Buffer.concat(chunks) }
  }
}
