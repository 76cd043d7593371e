/** Parses IP addresses and prefixes like Go's net/netip, with the same error messages. */
import { quoted } from '../../validation/go-text.js'
import { type IpAddress, parseIp } from '../../validation/ip.js'

export interface Address extends IpAddress {
  /** The IPv6 zone, which follows `%`. */
  readonly zone: string
}

const parseError = (text: string, reason: string, at = ''): string => `ParseAddr(${quoted(text)}): ${reason}${at && ` (at ${quoted(at)})`}`

/** Returns the address or an error message. */
export function parseAddress(text: string): Address | string {
  const kind = /[.:%]/.exec(text)?.[0]
  if (kind === '.') return parseV4(text)
  if (kind === '%') return parseError(text, 'missing IPv6 address')
  return kind === ':' ? parseV6(text) : parseError(text, 'unable to parse IP')
}

function parseV4(text: string): Address | string {
  const bytes: number[] = []
  let digits = ''
  for (const [i, char] of [...text, '.'].entries()) {
    const isEnd = i === text.length
    if (/[0-9]/.test(char)) {
      if (digits === '0') return parseError(text, 'IPv4 field has octet with leading zero')
      digits += char
      if (Number(digits) > 255) return parseError(text, 'IPv4 field has value >255')
    } else if (char === '.') {
      if (digits === '') return parseError(text, 'IPv4 field must have at least one digit', text.slice(isEnd ? i - 1 : i))
      if (!isEnd && bytes.length === 3) return parseError(text, 'IPv4 address too long')
      bytes.push(Number(digits))
      digits = ''
    } else return parseError(text, 'unexpected character', text.slice(i))
  }
  return bytes.length < 4 ? parseError(text, 'IPv4 address too short') : { family: 4, bytes, mapped: false, zone: '' }
}

function parseV6(text: string): Address | string {
  const sign = text.indexOf('%')
  const body = sign < 0 ? text : text.slice(0, sign)
  const zone = sign < 0 ? '' : text.slice(sign + 1)
  if (sign >= 0 && zone === '') return parseError(text, 'zone must be a non-empty string')
  const address = parseIp(body)
  if (address && !/(^|[:.])0[0-9]+\./.test(body)) return { ...address, zone }
  return parseError(text, ...firstV6Error(body))
}

/** Returns the first error that Go's parser would report for an IPv6 address, and the text at which it occurs. */
function firstV6Error(body: string): readonly [string, string?] {
  let rest = body
  let groups = 0
  let hasGap = rest.startsWith('::')
  if (hasGap) rest = rest.slice(2)
  while (groups < 8 && rest !== '') {
    const digits = /^[0-9a-fA-F]*/.exec(rest)?.[0] ?? ''
    if (digits.length > 4) return ['each group must have 4 or less digits', rest]
    if (digits === '') return ['each colon-separated field must have at least one digit', rest]
    const after = rest.slice(digits.length)
    if (after.startsWith('.')) {
      if (!hasGap && groups !== 6) return ['embedded IPv4 address must replace the final 2 fields of the address', rest]
      const inner = parseV4(rest)
      return [typeof inner === 'string' ? inner.replace(/^ParseAddr\(.*?\): /, '').replace(/ \(at .*\)$/, '') : 'unable to parse IP', rest]
    }
    groups++
    if (after === '') rest = ''
    else if (!after.startsWith(':')) return ['unexpected character, want colon', after]
    else if (after === ':') return ['colon must be followed by more characters', after]
    else if (after.startsWith('::')) {
      if (hasGap) return ['multiple :: in address', after.slice(1)]
      hasGap = true
      rest = after.slice(2)
    } else rest = after.slice(1)
  }
  if (rest !== '') return ['trailing garbage after address', rest]
  return [hasGap ? 'the :: must expand to at least one field of zeros' : 'address string too short']
}

export interface Network {
  readonly address: Address
  readonly bits: number
}

/** Parses a CIDR without masking its address. Returns the network or an error message. */
export function parseNetwork(text: string): Network | string {
  const fail = (reason: string): string => `netip.ParsePrefix(${quoted(text)}): ${reason}`
  const slash = text.lastIndexOf('/')
  if (slash < 0) return fail("no '/'")
  const address = parseAddress(text.slice(0, slash))
  if (typeof address === 'string') return fail(address)
  if (address.zone !== '') return fail('IPv6 zones cannot be present in a prefix')
  const digits = text.slice(slash + 1)
  if (!/^(?:0|[1-9][0-9]*)$/.test(digits)) return fail(`bad bits after slash: ${quoted(digits)}`)
  const isLong = address.family === 6 || address.mapped
  return Number(digits) > (isLong ? 128 : 32) ? fail('prefix length out of range') : { address, bits: Number(digits) }
}
