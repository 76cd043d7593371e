/**
 * The connections to one API server, with one set of credentials.
 *
 * A request without a response rejects with 'ActorNotRunning' if no connection was made, so nothing was sent, and with
 * 'ActorDown' if the connection broke afterwards, so the server may have acted on it.
 */

import { type ClientRequest, Agent as HttpAgent, type IncomingMessage } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import { CodedError, messageOf } from '../../../base/errors.js'
import { keepAlive } from '../../../base/keep-alive.js'
import { sendRequest } from '../../../base/machine/http-request.js'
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
const connectLimit = { ms: 15_000, message: 'no connection within 15 s' }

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
  async begin({ method, path, headers, body }: ApiRequest, signal: AbortSignal | undefined): Promise<IncomingMessage> {
    let isStarted = false
    let connected = false
    const onRequest = (sent: ClientRequest): void => {
      isStarted = true
      this.#track(sent)
      sent.on('socket', (socket) => {
        keepAlive(socket)
        if (sent.reusedSocket) connected = true
        else socket.once(this.#secure ? 'secureConnect' : 'connect', () => (connected = true))
      })
    }
    try {
      return await sendRequest({
        protocol: this.#url.protocol,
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
        body,
        signal,
        connectLimit,
        onRequest,
      })
    } catch (error) {
      if (signal?.aborted) throw cancelled(signal)
      // Node has refused the path or a header, so another attempt cannot help.
      if (!isStarted) throw error
      throw connectionError(error, connected)
    }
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

  #track(request: ClientRequest): void {
    this.#inFlight.add(request)
    request.on('close', () => {
      this.#inFlight.delete(request)
      if (this.#draining && !this.busy) this.#agent.destroy()
    })
  }
}

function cancelled(signal: AbortSignal): CodedError {
  return signal.reason instanceof CodedError
    ? signal.reason
    : new CodedError('Cancelled', 'The request was cancelled', { cause: signal.reason })
}

export function connectionError(error: unknown, connected: boolean): CodedError {
  if (error instanceof CodedError) return error
  return new CodedError(connected ? 'ActorDown' : 'ActorNotRunning', `Cannot reach the API server: ${messageOf(error)}`, { cause: error })
}
