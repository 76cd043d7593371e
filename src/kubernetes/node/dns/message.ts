/** DNS questions and responses as plain data (RFC 1035, 2782, 3596). drivers/wire.ts encodes them. */

export interface Question {
  /** The name as queried, without the trailing dot. '' is the root. Names are case-insensitive. */
  readonly name: string
  /** A record type such as 'A' or 'SRV', or 'ANY' for all types. */
  readonly type: string
}

export type RecordData =
  | { readonly type: 'A' | 'AAAA'; readonly address: string }
  | { readonly type: 'CNAME' | 'NS' | 'PTR'; readonly target: string }
  | { readonly type: 'SRV'; readonly priority: number; readonly weight: number; readonly port: number; readonly target: string }
  | { readonly type: 'TXT'; readonly text: string }
  | { readonly type: 'SOA'; readonly primary: string; readonly mailbox: string; readonly serial: number; readonly ttl: number }
  /** Another server's record that is passed on unread. */
  | { readonly type: 'opaque'; readonly recordType: string; readonly value: unknown }

export interface DnsRecord {
  readonly name: string
  /** Seconds. */
  readonly ttl: number
  readonly data: RecordData
}

/** Indexed by RCODE. */
export const responseCodes = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NXDOMAIN', 'NOTIMP', 'REFUSED'] as const
/** BADVERS is the extended code 16 of EDNS. */
export type ResponseCode = (typeof responseCodes)[number] | 'BADVERS'

export interface DnsResponse {
  readonly code: ResponseCode
  /** Whether the response comes from the zone's authoritative server. */
  readonly authoritative: boolean
  readonly answers: readonly DnsRecord[]
  readonly authorities: readonly DnsRecord[]
  readonly additionals: readonly DnsRecord[]
}

/** Returns a response with this code and no records. */
export function emptyResponse(code: ResponseCode): DnsResponse {
  return { code, authoritative: false, answers: [], authorities: [], additionals: [] }
}
