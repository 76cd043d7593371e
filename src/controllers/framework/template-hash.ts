/** Hashes pod templates into short names in the alphabet of generated names (apimachinery rand.SafeEncodeString). */
import { canonicalJson } from '../../api/meta/equality.js'

const alphabet = 'bcdfghjklmnpqrstvwxz2456789'

/** Returns the 32-bit FNV-1a hash of the template's canonical JSON and the collision count. It is stable across processes. */
export function templateHash(template: unknown, collisionCount: number | undefined): string {
  const text = canonicalJson(template) + (collisionCount === undefined ? '' : `/${collisionCount}`)
  let hash = 0x811c9dc5
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, 0x01000193)
  return Array.from(String(hash >>> 0), (digit) => alphabet[digit.charCodeAt(0) % alphabet.length]).join('')
}
