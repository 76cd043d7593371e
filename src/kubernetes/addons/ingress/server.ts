/** The port through which the ingress controller serves traffic. */
import type { Address } from '../../node/network/protocol.js'

export type Scheme = 'http' | 'https'

/** In PEM. */
export interface KeyPair {
  readonly certificate: string
  readonly key: string
}

export interface RequestTarget {
  readonly scheme: Scheme
  /** In lower case, without the port. */
  readonly host: string
  /** Without dot segments. */
  readonly path: string
  /** Empty, or starting with '?'. */
  readonly query: string
  readonly clientIp: string
}

export interface Forward {
  readonly scheme: Scheme
  readonly url: string
  /** The next endpoint, leaving out those that failed for this request. */
  pick(failed: readonly Address[]): Address | undefined
}

export interface Reply {
  readonly status: number
  readonly message: string
  readonly location?: string
}

export interface Router {
  route(request: RequestTarget): Forward | Reply
  /** Undefined selects the default certificate. */
  certificate(serverName: string): KeyPair | undefined
}

export interface IngressServer {
  /** Resolves with the bound port. An error has the system's `code`. */
  listen(scheme: Scheme, port: number): Promise<number>
  /** Throws if TLS cannot use the pair. */
  checkKeyPair(pair: KeyPair): void
  /** Closes the listeners and their connections. listen() may be called again. */
  close(): void
}
