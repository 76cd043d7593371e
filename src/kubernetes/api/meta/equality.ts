/**
 * Semantic equality of API values, like apimachinery's equality.Semantic.DeepEqual on the JSON form. Absent, null, an empty list and an
 * empty map are equal, and key order is ignored.
 */
import { exactJson } from '../codec/exact-json.js'
import { equalJson } from '../patch/json-patch.js'

/** Returns JSON with sorted keys and without empty values, so that equal values have equal text. */
export function canonicalJson(value: unknown): string {
  return exactJson(canonical(value)) ?? ''
}

export function semanticallyEqual(a: unknown, b: unknown): boolean {
  return equalJson(a, b) || canonicalJson(a) === canonicalJson(b)
}

function canonical(value: unknown): unknown {
  if (value === null || value === undefined) return undefined
  if (Array.isArray(value)) return value.length === 0 ? undefined : value.map((one) => canonical(one) ?? null)
  if (typeof value !== 'object') return value
  const entries = Object.entries(value)
    .map(([key, one]) => [key, canonical(one)] as const)
    .filter(([, one]) => one !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0))
  return entries.length === 0 ? undefined : Object.fromEntries(entries)
}
