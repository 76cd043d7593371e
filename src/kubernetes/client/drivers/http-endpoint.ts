/**
 * The connections to one API server, with one set of credentials.
 *
 * A request without a response rejects with 'ActorNotRunning' if no connection was made, so nothing was sent, and with
 * 'ActorDown' if the connection broke afterwards, so the server may have acted on it.
 */
import { type ClientRequest, Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import type { Socket } from 'node:net'
import { CodedError, messageOf } from '../../../base/errors.js'
import { keepAlive } from '../../../base/keep-alive.js'
import type { ApiRequest } from '../transport.js'
import { serverNameOptions } from './server-name.js'

export interface HttpCredentials {
  /** CA bundle (PEM) used to verify the server. Default: the system's. */
  readonly ca?: string
  /** Client certificate and key (PEM). */
  readonly cert?: string
  readonly key?: string
  readonly token?: string
}

export interface EndpointOptions extends HttpCredentials {
  /** Accepts any server certificate. */
  readonly insecure?: boolean
  /** The name to verify in the server's certificate, if it is not the URL's host. */
  readonly serverName?: string
}

/** The kernel would keep trying for two minutes, with pauses of up to one, and so be slow to find a server that has returned. */
const connectTimeoutMs = 15_000

export const isRead = ({ method }: { readonly method: string }): boolean => method === 'GET' || method === 'HEAD'

export class HttpEndpoint {
  readonly server: string
  readonly #url: URL
  readonly #secure: boolean
  readonly #token: string | undefined
  readonly #agent: HttpAgent
  readonly #inFlight = new Set<ClientRequest>()
  #draining = false

  constructor(server: string, options: EndpointOptions) {
    this.server = server
    this.#url = new URL(server)
    this.#secure = this.#url.protocol === 'https:'
    this.#token = options.token
    this.#agent = this.#secure
      ? new HttpsAgent({
          keepAlive: true,
          ...(options.ca ? { ca: options.ca, allowPartialTrustChain: true } : {}),
          ...(options.cert ? { cert: options.cert } : {}),
          ...(options.key ? { key: options.key } : {}),
          ...serverNameOptions(options.serverName),
          rejectUnauthorized: !options.insecure,
        })
      : new HttpAgent({ keepAlive: true })
  }

  get busy(): boolean {
    return this.#inFlight.size > 0
  }

  /** Resolves with the response headers. `signal` ends the request at any time. */
  begin(request: ApiRequest, signal: AbortSignal | undefined): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(cancelled(signal))
      const sent = this.#send(request)
      let connected = false
      const abort = () => sent.destroy(cancelled(signal))
      signal?.addEventListener('abort', abort, { once: true })
      this.#inFlight.add(sent)
      sent.on('socket', (socket) => {
        keepAlive(socket)
        if (socket.connecting) limitConnect(socket)
        if (sent.reusedSocket) connected = true
        else socket.once(this.#secure ? 'secureConnect' : 'connect', () => (connected = true))
      })
      sent.on('error', (error) => reject(connectionError(error, connected)))
      sent.on('response', resolve)
      sent.on('close', () => {
        signal?.removeEventListener('abort', abort)
        this.#inFlight.delete(sent)
        if (this.#draining && !this.busy) this.#agent.destroy()
      })
    })
  }

  /** Closes the connections once the requests in flight have ended. */
  drain(): void {
    this.#draining = true
    if (!this.busy) this.#agent.destroy()
  }

  /** Fails the requests in flight that `which` selects. */
  interrupt(reason: string, which: (request: ClientRequest) => boolean = () => true): void {
    for (const request of this.#inFlight) if (which(request)) request.destroy(new Error(reason))
  }

  /** Closes the pooled connections that are not in use. */
  closeIdle(): void {
    for (const sockets of Object.values(this.#agent.freeSockets)) for (const socket of sockets ?? []) socket.destroy()
  }

  close(): void {
    this.#agent.destroy()
  }

  #send({ method, path, headers, body }: ApiRequest): ClientRequest {
    const sent = (this.#secure ? httpsRequest : httpRequest)({
      method,
      agent: this.#agent,
      host: this.#url.hostname.replace(/^\[|\]$/g, ''),
      port: this.#url.port || (this.#secure ? 443 : 80),
      path: this.#url.pathname.replace(/\/$/, '') + path,
      headers: {
        ...headers,
        ...(this.#token ? { authorization: `Bearer ${this.#token}` } : {}),
        ...(body ? { 'content-length': String(body.length) } : {}),
      },
    })
    sent.end(body)
    return sent
  }
}

function limitConnect(socket: Socket): void {
  const timer = setTimeout(() => socket.destroy(new Error(`no connection within ${connectTimeoutMs / 1000} s`)), connectTimeoutMs)
  const cancel = (): void => clearTimeout(timer)
  socket.once('connect', cancel).once('close', cancel)
}

function cancelled(signal: AbortSignal | undefined): CodedError {
  return signal?.reason instanceof CodedError
    ? signal.reason
    : new CodedError('Cancelled', 'The request was cancelled', { cause: signal?.reason })
}

export function connectionError(error: unknown, connected: boolean): CodedError {
  if (error instanceof CodedError) return error
  return new CodedError(connected ? 'ActorDown' : 'ActorNotRunning', `Cannot reach the API server: ${messageOf(error)}`, { cause: error })
}
