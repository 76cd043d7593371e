/** The Outbound port: HTTP requests from the API server to OIDC issuers and webhooks. drivers/outbound.ts implements it. */
import type { RemoteEndpoint } from '../authn/protocol.js'

export interface OutboundRequest {
  readonly method: 'GET' | 'POST'
  /** Overrides the endpoint's path and query. */
  readonly path?: string
  /** Sent as JSON. */
  readonly body?: string
  readonly timeoutMs: number
  /** Default: kube-apiserver. */
  readonly userAgent?: string
  /** Additional headers. */
  readonly headers?: HeaderValues
  /** Connect to this address, such as a Service's endpoint, instead of resolving the URL's host. */
  readonly at?: NetworkAddress | undefined
  readonly signal?: AbortSignal | undefined
}

export type HeaderValues = Readonly<Record<string, string | readonly string[]>>

export interface NetworkAddress {
  /** An IP address or a DNS name. */
  readonly host: string
  readonly port: number
}

export interface OutboundResponse {
  readonly status: number
  readonly body: string
}

export interface Outbound {
  /**
   * Resolves with the response, whatever its status. Rejects with a CodedError 'OutboundFailed' if no complete response arrives. Its
   * `details.reason` has the text of Go's net/http.
   */
  request(endpoint: RemoteEndpoint, request: OutboundRequest): Promise<OutboundResponse>
}

/** Returns the reason for a failed request, in the words of Go's net/http if they are known. */
export function reasonOf(error: unknown): string {
  const { details, message } = error as { readonly details?: { readonly reason?: string }; readonly message?: string }
  return details?.reason ?? message ?? String(error)
}
