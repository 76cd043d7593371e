/** Computes JSON merge patches (RFC 7396). */
import { getOwn, isRecord } from '../../base/records.js'
import { isSame } from './invariants/kubernetes/same.js'

/** Returns the JSON merge patch that turns `from` into `to`. It has only the changed fields, so it preserves what others have written. */
export function mergePatchOf(from: Record<string, unknown>, to: Record<string, unknown>): Record<string, unknown> {
  const changed = [...new Set([...Object.keys(from), ...Object.keys(to)])].filter((key) => !isSame(from[key], to[key]))
  return Object.fromEntries(
    changed.map((key) => {
      const before = getOwn(from, key)
      const after = getOwn(to, key)
      return [key, isRecord(before) && isRecord(after) ? mergePatchOf(before, after) : (after ?? null)]
    }),
  )
}
