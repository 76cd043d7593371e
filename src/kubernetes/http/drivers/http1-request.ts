/** Adapts a node:http request to HttpRequest. Costly fields are computed on first use. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Readable } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { CodedError } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import { ApiError } from '../../api/meta/status.js'
import type { ClientCertificate, HttpRequest } from '../listener.js'
import type { ClientVerifier } from './client-verifier.js'
import { ownTurn } from './own-turn.js'

/** `response` is undefined for an upgrade request, whose signal the upgrader aborts. */
export function toHttpRequest(request: IncomingMessage, response: ServerResponse | undefined, verifier: ClientVerifier): HttpRequest {
  const socket = request.socket as TLSSocket
  return new Http1Request(request, response, socket, verifier.of(socket)())
}

class Http1Request implements HttpRequest {
  readonly method: string
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly certificate?: ClientCertificate | 'untrusted'
  readonly #request: IncomingMessage
  readonly #response: ServerResponse | undefined
  readonly #socket: TLSSocket
  #abort: AbortController | undefined

  constructor(request: IncomingMessage, response: ServerResponse | undefined, socket: TLSSocket, certificate: HttpRequest['certificate']) {
    this.#request = request
    this.#response = response
    this.#socket = socket
    this.method = request.method ?? ''
    this.url = request.url ?? '/'
    this.headers = request.headers as Record<string, string>
    if (certificate) this.certificate = certificate
  }

  get upgrade(): 'websocket' | 'other' | undefined {
    const { upgrade, connection } = this.headers
    if (upgrade === undefined || !connection?.toLowerCase().includes('upgrade')) return undefined
    return upgrade.toLowerCase() === 'websocket' ? 'websocket' : 'other'
  }

  get remote(): string {
    return `${this.#socket.remoteAddress}:${this.#socket.remotePort}`
  }

  get local(): string {
    return `${this.#socket.localAddress}:${this.#socket.localPort}`
  }

  get signal(): AbortSignal {
    if (this.#abort) return this.#abort.signal
    const abort = (this.#abort = new AbortController())
    const response = this.#response
    if (response?.destroyed) abort.abort()
    // Listen on the response, not on the socket, which serves many requests and would accumulate listeners.
    else response?.once('close', () => response.writableFinished || abort.abort())
    return abort.signal
  }

  abort(): void {
    if (this.#abort) this.#abort.abort()
    else this.#abort = aborted()
  }

  values(name: string): readonly string[] {
    return headerValues(this.#request.rawHeaders, name)
  }

  body(): Promise<Uint8Array> {
    return readBody(this.#request, this.headers)
  }

  bodyStream(): AsyncGenerator<Uint8Array> {
    return streamBody(this.#request)
  }
}

function aborted(): AbortController {
  const controller = new AbortController()
  controller.abort()
  return controller
}

export function headerValues(rawHeaders: readonly string[], name: string): string[] {
  const found: string[] = []
  for (let i = 0; i + 1 < rawHeaders.length; i += 2) if (rawHeaders[i]?.toLowerCase() === name) found.push(rawHeaders[i + 1] as string)
  return found
}

/** If the caller stops early, the rest is discarded, so that a client that is still sending gets the response. */
export async function* streamBody(request: Readable): AsyncGenerator<Uint8Array> {
  try {
    yield* request.iterator({ destroyOnReturn: false })
  } finally {
    request.resume()
  }
}

/** Reads a whole request body. Rejects with 413 when it is over the limit. */
export function readBody(request: Readable, headers: HttpRequest['headers']): Promise<Uint8Array> {
  if (request.readableEnded) return Promise.resolve(new Uint8Array(0))
  if (request.destroyed) return Promise.reject(clientGone())
  const declared = Number(headers['content-length'] ?? 0)
  if (declared > limits.requestBodyBytesMax) return Promise.reject(bodyTooLarge())
  // A small body usually arrives with its headers, and then need not wait for the stream's events and another turn.
  if (declared > 0 && request.readableLength === declared) {
    const body = request.read(declared) as Buffer
    request.resume()
    return Promise.resolve(body)
  }
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let size = 0
    request.on('data', (chunk: Buffer) => {
      size += chunk.length
      if (size > limits.requestBodyBytesMax) {
        request.removeAllListeners('data')
        request.resume()
        reject(bodyTooLarge())
      } else chunks.push(chunk)
    })
    request.on('end', () => resolve(ownTurn().then(() => (chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks)))))
    request.on('error', reject)
    request.on('close', () => {
      if (!request.readableEnded) reject(clientGone())
    })
  })
}

export function clientGone(): CodedError {
  return new CodedError('ClientGone', 'Cannot read the request body: the client disconnected')
}

function bodyTooLarge(): ApiError {
  return new ApiError(413, 'RequestEntityTooLarge', `Request entity too large: limit is ${limits.requestBodyBytesMax}`)
}
