/** One node:http2 stream as a request and its response writer. */
import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import type { ClientCertificate, HttpRequest } from '../listener.js'
import type { PeerCertificate } from './client-verifier.js'
import { clientGone, headerValues, readBody, streamBody } from './http1-request.js'
import type { Headers, ResponseWriter } from './response-writer.js'

/** What all requests of a connection have in common. */
export interface Peer {
  readonly certificate: PeerCertificate
  readonly remote: string
  readonly local: string
}

/** Forbidden in HTTP/2 (RFC 9113, section 8.2.2). A proxied HTTP/1.1 response may have them. */
const connectionHeaders: ReadonlySet<string> = new Set(
  'connection keep-alive proxy-connection transfer-encoding upgrade te http2-settings'.split(' '),
)

export class Http2Request implements HttpRequest, ResponseWriter {
  readonly isHttp2 = true
  readonly method: string
  readonly url: string
  readonly headers: Record<string, string> = Object.create(null)
  readonly certificate?: ClientCertificate | 'untrusted'
  readonly remote: string
  readonly local: string
  readonly #stream: ServerHttp2Stream
  readonly #rawHeaders: readonly string[]
  #abort: AbortController | undefined
  #hasResponded = false

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, rawHeaders: readonly string[], peer: Peer) {
    this.#stream = stream
    this.#rawHeaders = rawHeaders
    this.method = headers[':method'] ?? ''
    this.url = headers[':path'] ?? '/'
    for (const name in headers) if (!name.startsWith(':')) this.headers[name] = String(headers[name])
    if (headers[':authority']) this.headers['host'] = headers[':authority']
    this.remote = peer.remote
    this.local = peer.local
    const certificate = peer.certificate()
    if (certificate) this.certificate = certificate
    const gone = (): void => {
      if (!this.#hasResponded) this.abort()
    }
    stream.on('error', gone).on('aborted', gone).on('close', gone)
  }

  get isGone(): boolean {
    return this.#stream.destroyed || this.#stream.closed
  }

  get signal(): AbortSignal {
    this.#abort ??= new AbortController()
    return this.#abort.signal
  }

  abort(): void {
    this.#abort ??= new AbortController()
    this.#abort.abort()
  }

  values(name: string): readonly string[] {
    return headerValues(this.#rawHeaders, name)
  }

  async body(): Promise<Uint8Array> {
    const body = await readBody(this.#stream, this.headers)
    // Node ends the readable side of a reset stream normally, so a truncated body would look complete.
    if (this.isGone) throw clientGone()
    return body
  }

  async *bodyStream(): AsyncGenerator<Uint8Array> {
    yield* streamBody(this.#stream)
    if (this.#stream.aborted) throw clientGone()
  }

  whole(status: number, headers: Headers, body: string | Uint8Array): void {
    this.begin(status, headers)
    this.finish(body)
  }

  begin(status: number, headers: Headers): void {
    if (this.isGone) return
    const fields: OutgoingHttpHeaders = { ':status': status }
    for (const name in headers) if (!connectionHeaders.has(name.toLowerCase())) fields[name] = headers[name] as string | string[]
    this.#stream.respond(fields)
    // As in Go, "Connection: close" becomes GOAWAY.
    if (headers['connection'] === 'close') this.#stream.session?.close()
  }

  write(chunk: string | Uint8Array): Promise<void> | undefined {
    if (!this.#stream.writable || this.#stream.write(chunk)) return undefined
    return new Promise((resolve) => this.#stream.once('drain', resolve))
  }

  finish(last?: string | Uint8Array): void {
    this.#hasResponded = true
    // Node has already ended a response that cannot have a body: HEAD, 204 and 304.
    if (this.#stream.writable) this.#stream.end(last)
  }

  cut(): void {
    // close() would send END_STREAM first, and the client would take a partial response for a complete one.
    this.#stream.destroy(new Error('response aborted'))
  }
}
