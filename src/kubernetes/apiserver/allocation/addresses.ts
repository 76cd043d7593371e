/**
 * Service IP ranges. An address is identified by its offset from the range's base. The base and, in IPv4, the broadcast address are never
 * allocated. Dynamic allocation prefers the upper band of the range, so that it rarely collides with static addresses in the lower band
 * (KEP-3070).
 */
import { type Cidr, cidrContainsHost, formatIp, parseCidr, parseIp } from '../../api/validation/ip.js'

export interface AddressRange {
  readonly cidr: Cidr
  readonly text: string
  readonly family: 'IPv4' | 'IPv6'
  /** The allocatable offsets are 1 to `last`. */
  readonly last: number
  /** The first offset of the dynamic band. */
  readonly dynamicFrom: number
}

/** Only the first 2^20 addresses of a larger range are used, as upstream does for IPv6. */
const hostBitsMax = 20

/** Returns undefined if the text is not a CIDR. */
export function addressRange(text: string): AddressRange | undefined {
  const cidr = parseCidr(text)
  if (!cidr) return undefined
  const bits = (cidr.base.family === 4 ? 32 : 128) - cidr.prefixBits
  const size = 2 ** Math.min(bits, hostBitsMax)
  const last = cidr.base.family === 4 && bits <= hostBitsMax ? size - 2 : size - 1
  return {
    cidr,
    text,
    family: cidr.base.family === 4 ? 'IPv4' : 'IPv6',
    last,
    dynamicFrom: 1 + Math.min(Math.max(16, Math.floor(size / 16)), 256, Math.max(0, last - 1)),
  }
}

/** Returns the address at an offset in the range. */
export function addressAt({ cidr }: AddressRange, offset: number): string {
  const bytes = [...cidr.base.bytes]
  let rest = offset
  for (let i = bytes.length - 1; i >= 0 && rest > 0; i--) {
    rest += bytes[i] ?? 0
    bytes[i] = rest & 255
    rest = Math.floor(rest / 256)
  }
  return formatIp({ family: cidr.base.family, bytes })
}

/** Whether the address is allocatable in this range. */
export function isAllocatable({ cidr }: AddressRange, text: string): boolean {
  const address = parseIp(text)
  return address !== undefined && cidrContainsHost(cidr, address)
}

/** Picks a free offset: a random one in the dynamic band, or else the highest one below it. Returns undefined if the range is full. */
export function pickOffset(
  first: number,
  last: number,
  dynamicFrom: number,
  random: { below(bound: number): number },
  taken: (offset: number) => boolean,
): number | undefined {
  // A ServiceCIDR of one or two addresses has none to allocate.
  if (last < first) return undefined
  const from = Math.min(Math.max(dynamicFrom, first), last)
  const size = last - from + 1
  const start = random.below(size)
  for (let i = 0; i < size; i++) {
    const offset = from + ((start + i) % size)
    if (!taken(offset)) return offset
  }
  for (let offset = from - 1; offset >= first; offset--) if (!taken(offset)) return offset
  return undefined
}
