/** UIDs and name suffixes, drawn from the context's Random so that they follow the seed. */
import { customRandom } from 'nanoid'
import type { Random } from './random.js'

/** The alphabet of Kubernetes' generated names (apimachinery util/rand). It has no vowels and no easily confused characters. */
const suffixAlphabet = 'bcdfghjklmnpqrstvwxz2456789'

export interface Ids {
  /** A random UUID, RFC 9562 version 4. */
  uid(): string
  /** `length` (default 5) characters for generated names, as in `web-7c5ddbdf54-x2x5q`. */
  suffix(length?: number): string
}

export function createIds(random: Random): Ids {
  const suffixOf = (length: number) => customRandom(suffixAlphabet, length, (size) => random.bytes(size))()
  return { uid: () => uuid(random.bytes(16)), suffix: (length = 5) => suffixOf(length) }
}

/** Returns a positive integer with 52 random bits, for formats that have no room for a UUID. */
export function integerId(ids: Ids): number {
  const uid = ids.uid()
  // These digits avoid the UUID's fixed version and variant bits.
  return 1 + Number.parseInt(uid.slice(0, 8) + uid.slice(-5), 16)
}

const hexOfByte = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'))

/** Formats 16 random bytes as a UUID, overwriting the version and variant bits. */
function uuid(bytes: Uint8Array): string {
  bytes[6] = ((bytes[6] as number) & 0x0f) | 0x40
  bytes[8] = ((bytes[8] as number) & 0x3f) | 0x80
  let hex = ''
  for (const byte of bytes) hex += hexOfByte[byte]
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`
}
