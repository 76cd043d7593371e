/** The Outbound port: requests that the API server itself makes (OpenID issuers, webhooks). drivers/outbound.ts is the real one. */
import type { RemoteEndpoint } from '../authn/protocol.js'

export interface OutboundRequest {
  readonly method: 'GET' | 'POST'
  /** Path and query in place of the endpoint's. */
  readonly path?: string
  /** Sent as JSON. */
  readonly body?: string
  readonly timeoutMs: number
  /** Default kube-apiserver. */
  readonly userAgent?: string
  /** Besides its own. */
  readonly headers?: HeaderValues
  /** Where the URL's host is at the moment, when no name service knows it: a Service's endpoint. */
  readonly at?: NetworkAddress | undefined
  /** Gives the request up. */
  readonly signal?: AbortSignal | undefined
}

export type HeaderValues = Readonly<Record<string, string | readonly string[]>>

export interface NetworkAddress {
  /** An IP address, or a name of DNS. */
  readonly host: string
  readonly port: number
}

export interface OutboundResponse {
  readonly status: number
  readonly body: string
}

export interface Outbound {
  /**
   * Rejects with a CodedError 'OutboundFailed' when no whole answer comes; its `details.reason` is the text that Go's
   * net/http has for it. Any status is an answer.
   */
  request(endpoint: RemoteEndpoint, request: OutboundRequest): Promise<OutboundResponse>
}

/** What went wrong on the way, in net/http's words. */
export function reasonOf(error: unknown): string {
  const { details, message } = error as { readonly details?: { readonly reason?: string }; readonly message?: string }
  return details?.reason ?? message ?? String(error)
}
