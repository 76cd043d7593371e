/** The Forwarding port: streaming proxy requests to another server. drivers/forwarding.ts implements it. */

import type { ByteDuplex } from '../../http/listener.js'
import type { RemoteEndpoint } from '../authn/protocol.js'
import type { HeaderValues, NetworkAddress } from './outbound.js'

export interface ForwardedRequest {
  readonly method: string
  /** Path and query. */
  readonly target: string
  readonly headers: HeaderValues
  readonly body?: AsyncIterable<Uint8Array> | undefined
  /** The address to connect to. */
  readonly at: NetworkAddress
  /** The name to verify in the server's certificate, if one endpoint object is shared by many servers. */
  readonly serverName?: string | undefined
  /** For the TCP and TLS handshakes. */
  readonly connectTimeoutMs?: number | undefined
  /** Also closes an upgraded connection. */
  readonly signal?: AbortSignal | undefined
}

export interface ForwardedResponse {
  readonly status: number
  /** Lower-case names. */
  readonly headers: HeaderValues
  readonly body: AsyncIterable<Uint8Array>
  /** The upgraded connection, after a 101. */
  readonly connection?: ByteDuplex
}

/** In order, with names in their original case. */
export type HeaderList = readonly (readonly [name: string, value: string])[]

export interface ExchangeRequest {
  readonly method: string
  /** Path and query. */
  readonly target: string
  readonly headers: HeaderList
  readonly body?: AsyncIterable<Uint8Array> | undefined
}

export interface ExchangeResponse {
  readonly status: number
  readonly headers: HeaderList
  /** The body or, after a 101, the rest of the connection. Throws if it is cut short. */
  readonly body: AsyncIterable<Uint8Array>
}

export interface Forwarding {
  /** Sends one HTTP/1.1 request over an open connection. Rejects with code 'BadResponse', or with the connection's error. */
  exchange(connection: ByteDuplex, request: ExchangeRequest): Promise<ExchangeResponse>
  /** Resolves when the response head arrives. Rejects with a CodedError 'OutboundFailed', like Outbound. */
  forward(endpoint: RemoteEndpoint, request: ForwardedRequest): Promise<ForwardedResponse>
  /** Opens a TCP connection, optionally with unverified TLS. The signal closes it. Rejects as forward() does. */
  connect(at: NetworkAddress, options: { readonly tls: boolean; readonly signal: AbortSignal }): Promise<ByteDuplex>
}
