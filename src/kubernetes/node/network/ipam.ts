/** IPv4 range arithmetic and address allocation, for a node's pod addresses and a cluster's Service addresses. */

import { defined } from '../../../base/assert.js'
import { type IpAddress, parseCidr, parseIp } from '../../api/validation/ip.js'

export interface Ipv4Range {
  /** The first address as a number. */
  readonly base: number
  readonly bits: number
  /** The number of addresses, including the network and broadcast addresses. */
  readonly size: number
}

/** Converts a CIDR such as `10.0.0.0/24`. Ranges come from validated configuration, so anything else throws InvariantError. */
export function ipv4Range(text: string): Ipv4Range {
  return defined(rangeOf(text), `"${text}" is an IPv4 range`)
}

function rangeOf(text: string): Ipv4Range | undefined {
  const cidr = text.includes(':') ? undefined : parseCidr(text)
  return cidr && { base: toNumber(cidr.base), bits: cidr.prefixBits, size: 2 ** (32 - cidr.prefixBits) }
}

/** Returns an IPv4 address as a number, or undefined for any other text. */
function parseAddress(text: string): number | undefined {
  const address = text.includes(':') ? undefined : parseIp(text)
  return address && toNumber(address)
}

const toNumber = ({ bytes }: IpAddress): number => bytes.reduce((sum, byte) => sum * 256 + byte, 0)

function formatAddress(value: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(value / 2 ** shift) % 256).join('.')
}

/** The address without leading zeros, which nft would read as octal; undefined unless the text is an IPv4 address. */
export function canonicalIPv4(text: string): string | undefined {
  const value = parseAddress(text)
  return value === undefined ? undefined : formatAddress(value)
}

/** The range with its host bits cleared; undefined unless the text is an IPv4 range. */
export function canonicalCidr(text: string): string | undefined {
  const range = rangeOf(text)
  return range && `${formatAddress(range.base)}/${range.bits}`
}

export function isSubnetOf(range: string, outer: string): boolean {
  const part = ipv4Range(range)
  const whole = ipv4Range(outer)
  return part.base >= whole.base && part.base + part.size <= whole.base + whole.size
}

/** Returns the address at this index in the range. Index 0 is the network address. */
export function addressAt(cidr: Ipv4Range, index: number): string {
  return formatAddress(cidr.base + index)
}

export function contains(cidr: Ipv4Range, address: string): boolean {
  const value = parseAddress(address)
  return value !== undefined && value >= cidr.base && value < cidr.base + cidr.size
}

export interface AddressPool {
  /** Returns a free address. Allocation is round-robin, so a released address is not reused at once. */
  allocate(): string | undefined
  /** Marks an address as taken. It may lie outside the range. */
  take(address: string): void
  release(address: string): void
  /** Makes the allocation pass over a free address once, so that it is not used before the next round. */
  postpone(address: string): void
  /** Makes the allocation go on after the highest address that is taken, whatever was allocated and released before. */
  rewind(): void
}

/** The first addresses of a range are the network's and the gateway's. */
const firstUsable = 2

/**
 * Creates a pool of a range's usable addresses: 253 in a /24, as with CNI's host-local plugin. Those below the index `reserved` are
 * allocated only when no other is free.
 */
export function createAddressPool(cidr: Ipv4Range, reserved: number): AddressPool {
  const taken = new Set<string>()
  const postponed = new Set<string>()
  let next = reserved
  const usable = cidr.size - 1
  return {
    allocate() {
      // The second round finds the addresses that the first one passed over.
      for (let tried = 0; tried < 2 * (usable - reserved); tried++) {
        const address = addressAt(cidr, next)
        next = next + 1 >= usable ? reserved : next + 1
        if (postponed.delete(address) || taken.has(address)) continue
        taken.add(address)
        return address
      }
      for (let index = firstUsable; index < Math.min(reserved, usable); index++) {
        const address = addressAt(cidr, index)
        if (taken.has(address)) continue
        taken.add(address)
        return address
      }
      return undefined
    },
    rewind() {
      postponed.clear()
      const indexes = [...taken].filter((address) => contains(cidr, address)).map((address) => (parseAddress(address) ?? 0) - cidr.base)
      const after = indexes.reduce((highest, index) => Math.max(highest, index + 1), reserved)
      next = after >= usable ? reserved : after
    },
    take: (address) => void taken.add(address),
    release: (address) => void taken.delete(address),
    postpone: (address) => void postponed.add(address),
  }
}
