/** The Forwarding port: requests that are handed on to another server as they come. drivers/forwarding.ts is the real one. */

import type { ByteDuplex } from '../../http/listener.js'
import type { RemoteEndpoint } from '../authn/protocol.js'
import type { HeaderValues, NetworkAddress } from './outbound.js'

export interface ForwardedRequest {
  readonly method: string
  /** Path and query. */
  readonly target: string
  readonly headers: HeaderValues
  /** Absent for a request that has none. */
  readonly body?: AsyncIterable<Uint8Array> | undefined
  /** Where the endpoint's host is at the moment. */
  readonly at: NetworkAddress
  /** The name to verify, for an endpoint that stands for many servers. */
  readonly serverName?: string | undefined
  /** For the TCP and TLS handshakes. */
  readonly connectTimeoutMs?: number | undefined
  /** Also closes an upgraded connection. */
  readonly signal?: AbortSignal | undefined
}

export interface ForwardedAnswer {
  readonly status: number
  /** Lower-case names. */
  readonly headers: HeaderValues
  readonly body: AsyncIterable<Uint8Array>
  /** After a 101: the connection, both ways. */
  readonly connection?: ByteDuplex
}

export interface Forwarding {
  /** Resolves with the head of the answer. Rejects with a CodedError 'OutboundFailed' as Outbound does. */
  forward(endpoint: RemoteEndpoint, request: ForwardedRequest): Promise<ForwardedAnswer>
  /** Opens a TCP connection, optionally with unverified TLS. The signal closes it. Rejects as forward() does. */
  connect(at: NetworkAddress, options: { readonly tls: boolean; readonly signal: AbortSignal }): Promise<ByteDuplex>
}
