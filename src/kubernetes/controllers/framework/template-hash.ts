/** Hashes pod templates into short names in the alphabet of generated names (apimachinery rand.SafeEncodeString). */
import { canonicalJson } from '../../api/meta/equality.js'
import { goJson } from '../../api/validation/go-text.js'

const alphabet = 'bcdfghjklmnpqrstvwxz2456789'
const offsetBasis = 0x811c9dc5
const prime = 0x01000193

/**
 * Returns the 32-bit FNV-1a hash of the template's canonical JSON and the collision count. It is stable across processes. Upstream hashes a
 * dump of its Go structs, so its values differ.
 */
export function templateHash(template: unknown, collisionCount: number | undefined): string {
  const text = canonicalJson(template) + (collisionCount === undefined ? '' : `/${collisionCount}`)
  let hash = offsetBasis
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, prime)
  return safelyEncoded(hash)
}

/** Returns the hash of a StatefulSet's revision, as upstream: FNV-1 of the revision's data and the collision count. */
export function revisionHash(template: object | undefined, collisionCount: number): string {
  const text = `${sortedGoJson({ spec: { template: { ...template, $patch: 'replace' } } })}${collisionCount}`
  let hash = offsetBasis
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash, prime) ^ byte
  return safelyEncoded(hash)
}

/** An object cannot hold this order of keys, because it puts those that are integers first. */
function sortedGoJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(sortedGoJson).join()}]`
  if (typeof value !== 'object' || value === null) return goJson(value)
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return `{${entries.map(([key, one]) => `${goJson(key)}:${sortedGoJson(one)}`).join()}}`
}

function safelyEncoded(hash: number): string {
  return Array.from(String(hash >>> 0), (digit) => alphabet[digit.charCodeAt(0) % alphabet.length]).join('')
}
