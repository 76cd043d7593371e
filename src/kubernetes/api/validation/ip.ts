/**
 * Parses, formats and validates IP addresses and CIDRs, with the messages of k8s.io/apimachinery/pkg/util/validation/ip.go.
 *
 * Leading zeros, IPv4-mapped IPv6 addresses and bits beyond the prefix are rejected in new values. Legacy fields, which predate strict
 * parsing, may keep such values with a warning (KEP-4858).
 */
import { type FieldError, type FieldPath, invalid } from './field-path.js'

/** An address as 4 or 16 bytes in network order. An IPv4-mapped IPv6 address has family 4 and `mapped` set. */
export interface IpAddress {
  readonly family: 4 | 6
  readonly bytes: readonly number[]
  readonly mapped: boolean
}

/** A parsed CIDR: the address as written, the base address (with the host bits cleared) and the prefix length. */
export interface Cidr {
  readonly address: IpAddress
  readonly base: IpAddress
  readonly prefixBits: number
}

/** Returns undefined for an invalid address. As upstream, it reads IPv4 octets with leading zeros as decimal. */
export function parseIp(text: string): IpAddress | undefined {
  if (!text.includes(':')) {
    const bytes = parseIpv4(text)
    return bytes && { family: 4, bytes, mapped: false }
  }
  const bytes = parseIpv6(text)
  if (bytes === undefined) return undefined
  const mapped = bytes.slice(0, 10).every((byte) => byte === 0) && bytes[10] === 255 && bytes[11] === 255
  return mapped ? { family: 4, bytes: bytes.slice(12), mapped } : { family: 6, bytes, mapped }
}

function parseIpv4(text: string): number[] | undefined {
  const parts = text.split('.')
  if (parts.length !== 4 || !parts.every((part) => /^[0-9]+$/.test(part) && Number(part) <= 255)) return undefined
  return parts.map(Number)
}

function parseIpv6(text: string): number[] | undefined {
  const halves = text.split('::')
  if (halves.length > 2) return undefined
  const groups = halves.map((half, i) => (half === '' ? [] : parseGroups(half, i === halves.length - 1)))
  const [head, tail] = groups
  if (head === undefined || groups.includes(undefined)) return undefined
  if (halves.length === 1) return head.length === 16 ? head : undefined
  const missing = 16 - head.length - (tail?.length ?? 0)
  return missing < 2 ? undefined : [...head, ...Array<number>(missing).fill(0), ...(tail ?? [])]
}

function parseGroups(text: string, last: boolean): number[] | undefined {
  const bytes: number[] = []
  const groups = text.split(':')
  for (const [i, group] of groups.entries()) {
    if (last && i === groups.length - 1 && group.includes('.')) {
      const ipv4 = parseIpv4(group)
      if (ipv4 === undefined) return undefined
      bytes.push(...ipv4)
    } else if (/^[0-9a-fA-F]{1,4}$/.test(group)) {
      const value = Number.parseInt(group, 16)
      bytes.push(value >> 8, value & 255)
    } else return undefined
  }
  return bytes
}

/** Formats an address canonically (RFC 5952 for IPv6). */
export function formatIp({ family, bytes }: Pick<IpAddress, 'family' | 'bytes'>): string {
  if (family === 4) return bytes.join('.')
  const groups = Array.from({ length: 8 }, (_, i) => ((bytes[2 * i] ?? 0) << 8) | (bytes[2 * i + 1] ?? 0))
  let best = { start: -1, length: 1 }
  for (let start = 0; start < 8; start++) {
    let length = 0
    while (start + length < 8 && groups[start + length] === 0) length++
    if (length > best.length) best = { start, length }
  }
  const hex = groups.map((group) => group.toString(16))
  if (best.start < 0) return hex.join(':')
  return `${hex.slice(0, best.start).join(':')}::${hex.slice(best.start + best.length).join(':')}`
}

/** Returns undefined for an invalid CIDR. */
export function parseCidr(text: string): Cidr | undefined {
  const slash = text.indexOf('/')
  if (slash < 0) return undefined
  const address = parseIp(text.slice(0, slash))
  const prefix = text.slice(slash + 1)
  if (address === undefined || !/^[0-9]+$/.test(prefix)) return undefined
  const written = Number(prefix)
  if (written > (text.slice(0, slash).includes(':') ? 128 : 32)) return undefined
  if (!address.mapped) return { address, base: maskIp(address, written), prefixBits: written }
  if (written >= 96) return { address, base: maskIp(address, written - 96), prefixBits: written - 96 }
  // An IPv4-mapped address with a prefix shorter than 96 bits denotes an IPv6 network.
  const whole: IpAddress = { family: 6, bytes: [...Array<number>(10).fill(0), 255, 255, ...address.bytes], mapped: false }
  return { address, base: maskIp(whole, written), prefixBits: written }
}

/** Clears all bits after the first `prefixBits`. */
export function maskIp(address: IpAddress, prefixBits: number): IpAddress {
  const bytes = address.bytes.map((byte, i) => {
    const bits = Math.min(8, Math.max(0, prefixBits - 8 * i))
    return byte & (0xff00 >> bits) & 0xff
  })
  return { ...address, bytes }
}

export function cidrContains(cidr: Cidr, address: IpAddress): boolean {
  if (cidr.base.family !== address.family) return false
  const masked = maskIp(address, cidr.prefixBits)
  return masked.bytes.every((byte, i) => byte === cidr.base.bytes[i])
}

/** Like cidrContains(), without the network's own address and IPv4's broadcast address. */
export function cidrContainsHost(cidr: Cidr, address: IpAddress): boolean {
  if (!cidrContains(cidr, address) || formatIp(address) === formatIp(cidr.base)) return false
  return address.family === 6 || (address.bytes.reduce((sum, byte) => sum * 256 + byte) + 1) % 2 ** (32 - cidr.prefixBits) !== 0
}

/** Formats a CIDR canonically. */
export function formatCidr({ base, prefixBits }: Cidr): string {
  return `${formatIp(base)}/${prefixBits}`
}

const leadingZeros = (text: string): boolean => /(^|[.:])0[0-9]+(\.|$)/.test(text.includes('.') ? text : '')

/** Validates an address in a legacy field. The values in `validOld`, from the old object, are always accepted. */
export function validateLegacyIp(path: FieldPath, value: string, validOld?: ReadonlySet<string>, isStrict = true): FieldError[] {
  if (validOld?.has(value)) return []
  const address = parseIp(value)
  if (address === undefined) return [invalid(path, value, 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)')]
  if (!isStrict) return []
  if (leadingZeros(value)) return [invalid(path, value, 'must not have leading 0s')]
  return address.mapped ? [invalid(path, value, 'must not be an IPv4-mapped IPv6 address')] : []
}

/** Validates an address in a newer field, which must be canonical. */
export function validateIp(path: FieldPath, value: string): FieldError[] {
  const errors = validateLegacyIp(path, value)
  const address = parseIp(value)
  if (errors.length > 0 || address === undefined) return errors
  const canonical = formatIp(address)
  return value === canonical ? [] : [invalid(path, value, `must be in canonical form (${JSON.stringify(canonical)})`)]
}

/** Validates a CIDR in a legacy field. */
export function validateLegacyCidr(path: FieldPath, value: string, validOld?: ReadonlySet<string>, isStrict = true): FieldError[] {
  if (validOld?.has(value)) return []
  const cidr = parseCidr(value)
  if (cidr === undefined) return [invalid(path, value, 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)')]
  if (!isStrict) return []
  const [address = '', prefix = ''] = value.split('/')
  if (leadingZeros(address) || /^0[0-9]/.test(prefix)) return [invalid(path, value, 'must not have leading 0s in IP or prefix length')]
  if (cidr.address.mapped) return [invalid(path, value, 'must not have an IPv4-mapped IPv6 address')]
  const extra = cidr.address.bytes.some((byte, i) => byte !== cidr.base.bytes[i])
  return extra ? [invalid(path, value, 'must not have bits set beyond the prefix length')] : []
}

/** Validates a CIDR in a newer field, which must be canonical. */
export function validateCidr(path: FieldPath, value: string): FieldError[] {
  const errors = validateLegacyCidr(path, value)
  const cidr = parseCidr(value)
  if (errors.length > 0 || cidr === undefined) return errors
  const canonical = formatCidr(cidr)
  return value === canonical ? [] : [invalid(path, value, `must be in canonical form (${JSON.stringify(canonical)})`)]
}

/** Validates a network interface's address: a canonical address with a prefix length, which may have host bits. */
export function validateInterfaceAddress(path: FieldPath, value: string): FieldError[] {
  const cidr = parseCidr(value)
  if (cidr === undefined) return [invalid(path, value, 'must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)')]
  const canonical = `${formatIp(cidr.address)}/${cidr.prefixBits}`
  return value === canonical ? [] : [invalid(path, value, `must be in canonical form (${JSON.stringify(canonical)})`)]
}

/** Warns about a non-canonical address in a legacy field. */
export function warningsForIp(path: FieldPath, value: string): string[] {
  const address = parseIp(value)
  if (address === undefined) return []
  const canonical = JSON.stringify(formatIp(address))
  const quoted = JSON.stringify(value)
  if (leadingZeros(value) || address.mapped) return [`${path}: non-standard IP address ${quoted} is invalid: use ${canonical}`]
  if (quoted === canonical) return []
  return [`${path}: IPv6 address ${quoted} should be in RFC 5952 canonical format (${canonical})`]
}

/** Warns about a non-canonical or ambiguous CIDR in a legacy field. */
export function warningsForCidr(path: FieldPath, value: string): string[] {
  const cidr = parseCidr(value)
  if (cidr === undefined) return []
  const warnings: string[] = []
  const canonical = JSON.stringify(formatCidr(cidr))
  const quoted = JSON.stringify(value)
  if (cidr.address.bytes.some((byte, i) => byte !== cidr.base.bytes[i])) {
    const single = JSON.stringify(`${formatIp(cidr.address)}/${cidr.base.family === 4 ? 32 : 128}`)
    warnings.push(`${path}: CIDR value ${quoted} is ambiguous in this context (should be ${canonical} or ${single}?)`)
  }
  const [address = '', prefix = ''] = value.split('/')
  if (leadingZeros(address) || /^0[0-9]/.test(prefix) || cidr.address.mapped)
    warnings.push(`${path}: non-standard CIDR value ${quoted} is invalid: use ${canonical}`)
  if (warnings.length === 0 && cidr.address.family === 6 && quoted !== canonical)
    warnings.push(`${path}: IPv6 CIDR value ${quoted} should be in RFC 5952 canonical format (${canonical})`)
  return warnings
}
