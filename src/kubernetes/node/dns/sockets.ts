/** The NameSockets port, through which the cluster DNS receives queries and queries other servers. */
import type { DnsResponse, Question, ResponseCode } from './message.js'

/** A received query. */
export interface Query {
  readonly question: Question
  readonly protocol: 'udp' | 'tcp'
  /** The raw message, for forwarding. */
  readonly bytes: Uint8Array
}

/** A query and the response that it got. */
export interface Exchange extends Pick<Query, 'protocol'> {
  /** Undefined for a query that was refused as malformed or unsupported. */
  readonly question: Question | undefined
  /** The code with which such a query was refused. */
  readonly refusal: ResponseCode | undefined
  /** The EDNS DO bit. */
  readonly wantsDnssec: boolean
  readonly queryBytes: number
  readonly response: Uint8Array
  readonly elapsedMs: number
}

/** A DNS server, or the host's resolvers. */
export type Upstream = { readonly ip: string; readonly port: number } | 'host'

export interface Upstreams {
  readonly servers: readonly Upstream[]
  readonly isTcp: boolean
}

export interface NameSockets {
  /**
   * Starts serving. The handler returns a response, or the raw response of another resolver. Rejects with the system's error code, such as
   * 'EADDRINUSE', if the address cannot be bound.
   */
  serve(
    at: { readonly ip: string; readonly port: number },
    answer: (query: Query) => Promise<DnsResponse | Uint8Array>,
    responded?: (exchange: Exchange) => void,
  ): Promise<void>
  /** Forwards a query to one server after another. Returns the raw response, or undefined if none responds. */
  forward(query: Query, upstreams: Upstreams): Promise<Uint8Array | undefined>
  /** Like forward(), for a question that this server originates. */
  resolve(question: Question, upstreams: Upstreams): Promise<DnsResponse | undefined>
  close(): Promise<void>
}
