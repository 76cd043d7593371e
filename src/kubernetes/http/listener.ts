/**
 * The Listener port: an HTTPS server without sockets. A driver (drivers/http.ts) accepts connections, passes each request to `serve` as an
 * HttpRequest and writes the HttpResponse. Streams have backpressure: the next chunk is requested only when the connection has room for it.
 */

/** A verified client certificate. */
export interface ClientCertificate {
  /** Subject CN. */
  readonly commonName: string
  /** Subject O, in order. */
  readonly organizations: readonly string[]
  /** The subject's Kubernetes uid attributes. A valid user has at most one. */
  readonly uids: readonly string[]
  /** The SHA-256 of the DER in lower-case hex, used as the credential ID. */
  readonly fingerprint: string
  /** Milliseconds since the epoch. */
  readonly expiresAt: number
  /** Set if the front-proxy CA signed it: 'both' if the client CA did too. Absent for an ordinary client certificate. */
  readonly signedFor?: 'proxy' | 'both'
}

export interface HttpRequest {
  readonly method: string
  /** Path and query. */
  readonly url: string
  /** Lower-case names; values of a repeated header are joined with ', '. */
  readonly headers: Readonly<Record<string, string>>
  /** Every value of a repeatable header, in order. */
  values(name: string): readonly string[]
  /** The whole body. Rejects with ApiError 413 if it exceeds limits.requestBodyBytesMax. */
  body(): Promise<Uint8Array>
  /** Streams the body without a size limit, for proxies. Call either this or body(), and only once. */
  bodyStream(): AsyncIterable<Uint8Array>
  /** 'untrusted' if the client presented a certificate that failed verification or has expired. */
  readonly certificate?: ClientCertificate | 'untrusted'
  /** An unauthenticated client gets one request per HTTP/2 connection (gate UnauthenticatedHTTP2DOSMitigation). */
  readonly isHttp2?: boolean
  /** The client's address, as 'ip:port'. */
  readonly remote: string
  /** The sender, if the request is an actor message. */
  readonly actor?: { readonly name: string; readonly role: string }
  /** The server address that the client connected to, as 'ip:port'. */
  readonly local: string
  /**
   * Aborted when the client disconnects, or by abort(). If the client closes an upgraded connection normally, its input may still be on the
   * way, so the abort waits until the response's `run` has settled, for at most `lingerMsMax`.
   */
  readonly signal: AbortSignal
  /** Aborts `signal`, for example when the request times out. */
  abort(): void
  /** Set if the client requests a protocol upgrade. */
  readonly upgrade?: 'websocket' | 'other' | undefined
}

/** A raw, bidirectional byte stream. */
export interface ByteDuplex {
  /** Resolves when there is room for more. Rejects when the peer is gone. */
  write(bytes: Uint8Array): Promise<void>
  /** Throws if the connection breaks before the peer has ended its direction. */
  readonly received: AsyncIterable<Uint8Array>
  /** Half-closes the connection: no more writes. */
  end(): void
  /** Closes both directions once the peer has had time to read what was written. `received` must be read meanwhile. */
  close(): void
  /** Closes both directions immediately. */
  destroy(): void
}

/** A WebSocket (RFC 6455) after its handshake. */
export interface MessageSocket {
  /** The negotiated subprotocol, or ''. */
  readonly protocol: string
  /** Sends a string as a text message and bytes as a binary one. Resolves when there is room for more. Rejects if the peer is gone. */
  send(message: string | Uint8Array): Promise<void>
  /** Text and binary messages, as bytes. It ends when the peer closes normally, and throws otherwise. */
  readonly received: AsyncIterable<Uint8Array>
  /** A normal closure first sends the queued messages, however slowly the peer reads. */
  close(code?: number, reason?: string): void
}

export type HttpResponse =
  | {
      readonly type: 'whole'
      readonly status: number
      readonly headers: Record<string, string | readonly string[]>
      readonly body: string | Uint8Array
    }
  /** The head is sent before the first chunk is read. A thrown error breaks the connection, so a watch reports errors in-band. */
  | {
      readonly type: 'stream'
      readonly status: number
      readonly headers: Record<string, string | readonly string[]>
      readonly chunks: AsyncIterable<string | Uint8Array>
      /** True if the stream may end after any chunk, like a watch. At shutdown, such a stream ends normally and any other is aborted. */
      readonly isResumable?: boolean
      /** Gzip the stream if the client accepts that. */
      readonly isCompressible?: boolean
    }
  /** Breaks the connection without a response. */
  | { readonly type: 'cut' }
  /** Accepts a WebSocket upgrade with this subprotocol. */
  | {
      readonly type: 'websocket'
      readonly protocol: string
      readonly headers: Record<string, string | readonly string[]>
      readonly run: (socket: MessageSocket) => Promise<void>
    }
  /** Responds with 101 and these headers, and passes the raw connection to `run`. */
  | {
      readonly type: 'raw'
      readonly headers: Record<string, string | readonly string[]>
      readonly run: (duplex: ByteDuplex) => Promise<void>
    }

/** The request handler. It must never reject. */
export type Serve = (incoming: HttpRequest) => Promise<HttpResponse>

export interface NamedCertificate {
  /** `example.com`, `*.example.com`. */
  readonly names: readonly string[]
  /** PEM. */
  readonly certificate: string
  readonly key: string
}

export interface ListenOptions {
  readonly host: string
  /** A further address to listen on, with the same port, if this machine has it. */
  readonly secondHost?: string
  /** 0 picks a free port. */
  readonly port: number
  /** PEM. */
  readonly certificate: string
  readonly key: string
  /** Called for each new connection. Returns a valid pair if the certificate has changed. */
  readonly renewedCertificate?: () => Pick<ListenOptions, 'certificate' | 'key'> | undefined
  /** The CA bundle (PEM) that verifies client certificates. */
  readonly clientCa: string
  readonly frontProxy?: { readonly ca: string }
  /** Never gzip a buffered response. */
  readonly isUncompressed?: boolean
  /** The maximum number of concurrent HTTP/2 streams per connection. Default: 100. */
  readonly streamsMax?: number
  /** An idle connection is closed after this long. Default: 90 seconds. */
  readonly idleTimeoutMs?: number
  /** Default: TLS 1.2. */
  readonly tlsMinVersion?: 'TLSv1.2' | 'TLSv1.3'
  /** OpenSSL cipher names. Default: Node's. */
  readonly ciphers?: readonly string[]
  /** Certificates selected by SNI. */
  readonly namedCertificates?: readonly NamedCertificate[]
  /** Called for each HTTP/2 request. If it returns true, the connection gets a GOAWAY. */
  readonly shouldGoAway?: () => boolean
  /** Called if a response cannot be sent, for example because of an invalid header. The request is then aborted. */
  readonly onUnsent?: (error: unknown) => void
  readonly serve: Serve
}

export interface Listening {
  readonly host: string
  readonly port: number
  /** Resolves when the streamed responses have written the chunks that are ready. It does not wait for a client that is slow to read. */
  readonly afterStreams: () => Promise<void>
  /** Stops accepting connections and ends streams. Other responses get `graceMs` to finish before their connections are closed. */
  close(graceMs: number): Promise<void>
}

export interface Listener {
  /** Rejects with a CodedError 'ListenFailed' if the address cannot be bound. */
  listen(options: ListenOptions): Promise<Listening>
}

/** zlib (RFC 1950) compression of SPDY/3.1 headers. It uses a preset dictionary and keeps its state for the whole connection. */
export interface HeaderCompression {
  /** The output is flushed, so the peer can decode all of it. */
  compress(bytes: Uint8Array): Promise<Uint8Array>
  /** Rejects as soon as the output exceeds `bytesMax`. The connection cannot be used after that. */
  decompress(bytes: Uint8Array, bytesMax: number): Promise<Uint8Array>
  close(): void
}

export type CreateHeaderCompression = (dictionary: Uint8Array) => HeaderCompression
