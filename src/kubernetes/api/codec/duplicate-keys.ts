/** The keys that a mapping or a JSON object has more than once. The parsers keep the last value. */
import { isRecord } from '../../../base/records.js'
import { exact } from './exact-json.js'
import type { JsonText } from './json-text.js'

export interface DuplicateKey {
  /** It ends in the key. */
  readonly path: readonly (string | number)[]
  readonly earlier: unknown
  readonly later: unknown
}

/** The most that are listed for one document. */
export const duplicateKeysMax = 1_000

export function duplicateKeysIn({ value: root, repeated }: JsonText): DuplicateKey[] {
  const found: DuplicateKey[] = []
  const path: (string | number)[] = []
  function visit(value: unknown): void {
    const entries = Array.isArray(value) ? value.entries() : isRecord(value) ? (repeated.get(value) ?? Object.entries(value)) : []
    const seen = new Map<string | number, unknown>()
    for (const [key, member] of entries) {
      path.push(key)
      if (seen.has(key) && found.length < duplicateKeysMax)
        found.push({ path: [...path], earlier: exact(seen.get(key)), later: exact(member) })
      seen.set(key, member)
      visit(member)
      path.pop()
    }
  }
  if (repeated.size > 0) visit(root)
  return found
}
