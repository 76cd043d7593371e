/** Chaos Mesh reads null, an empty string and an empty list as an absent field. mistakes.ts refuses those that would widen a fault. */
import { isEmpty, userMaps } from '../plan/mistakes.js'

function countsAsAbsent(name: string, value: unknown): boolean {
  // Without a selector, HTTPChaos would act on the API server.
  if (name === 'selector') return value === null
  if (value === '') return name !== 'body'
  return isEmpty(value) && (value === null || Array.isArray(value) || userMaps.test(name))
}

/** A copy of a spec without such fields. */
export function withoutEmptyFields(spec: unknown): unknown {
  if (Array.isArray(spec)) return spec.map(withoutEmptyFields)
  if (typeof spec !== 'object' || spec === null) return spec
  const kept = Object.entries(spec).filter(([name, value]) => !countsAsAbsent(name, value))
  return Object.fromEntries(kept.map(([name, value]) => [name, userMaps.test(name) ? value : withoutEmptyFields(value)]))
}
