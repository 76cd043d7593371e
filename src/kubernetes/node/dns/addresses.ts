/** Addresses as records and as reverse names. */
import { formatIp, parseIp } from '../../api/validation/ip.js'
import { type DnsResponse, emptyResponse, type Question, type RecordData } from './message.js'

export function addressRecord(text: string): RecordData | undefined {
  const ip = parseIp(text)
  return ip && { type: ip.family === 4 ? 'A' : 'AAAA', address: formatIp(ip) }
}

/** Returns the canonical form under which ZoneSource indexes an address, or '' for invalid text. */
export function canonicalAddress(text: string): string {
  const ip = parseIp(text)
  return ip ? formatIp(ip) : ''
}

/** Returns the address that a name under in-addr.arpa or ip6.arpa encodes. */
export function addressOfReverse(name: string): string | undefined {
  const four = /^((?:\d{1,3}\.){4})in-addr\.arpa$/.exec(name)?.[1]
  if (four) return canonicalAddress(four.split('.').slice(0, 4).toReversed().join('.'))
  const six = /^((?:[\da-f]\.){32})ip6\.arpa$/.exec(name)?.[1]
  if (!six) return undefined
  const digits = six.replaceAll('.', '').split('').toReversed().join('')
  return canonicalAddress(digits.replaceAll(/(....)(?=.)/g, '$1:'))
}

function responseWith({ name, type }: Question, records: readonly RecordData[], ttl: number): DnsResponse {
  const answers = records.filter((data) => type === 'ANY' || data.type === type).map((data) => ({ name, ttl, data }))
  return { ...emptyResponse('NOERROR'), authoritative: true, answers }
}

/** The response for a name that has these addresses and no other records. */
export function addressResponse(question: Question, addresses: readonly string[], ttl: number): DnsResponse {
  return responseWith(
    question,
    [...new Set(addresses)].flatMap((address) => addressRecord(address) ?? []),
    ttl,
  )
}

/** The response for a reverse name. */
export function pointerResponse(question: Question, names: readonly string[], ttl: number): DnsResponse {
  return responseWith(
    question,
    [...new Set(names)].map((target) => ({ type: 'PTR', target })),
    ttl,
  )
}
