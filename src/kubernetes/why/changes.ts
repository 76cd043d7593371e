/** Lists the fields that a write changed. It keeps paths, and values only for an allowlist, so that no secret enters the history. */

import { isRecord } from '../../base/records.js'
import { canonicalJson } from '../api/meta/equality.js'
import type { FieldChange } from './explanation.js'

const changesMax = 48
const depthMax = 16
export const pathLengthMax = 1024
/** Longer keys and values are cut. A label key has at most 317 characters. */
const keyLengthMax = 320
const valueLengthMax = 64
const withValue =
  /^(spec\.(replicas|nodeName|unschedulable|suspend|paused)|status\.(phase|active|succeeded|failed|\w*[rR]eplicas|conditions\[[^\]]*\]\.status))$/
/** The server changes these, or they describe the write itself. */
const ignoredMetadata: ReadonlySet<string> = new Set(['managedFields', 'resourceVersion'])

type Fields = Readonly<Record<string, unknown>>
/** A key, or an element of a list: its index, or a condition's type. */
export type Segment = string | { readonly element: string }

export interface Changes {
  readonly changes: FieldChange[]
  /** A 16-bit hash of each change's new value: enough to notice that a value comes back, and too short to recover a secret from. */
  readonly digests?: number[]
  moreChanges?: true
}

export function changedFields(old: unknown, object: unknown, withDigests = false): Changes {
  const found: Changes = withDigests ? { changes: [], digests: [] } : { changes: [] }
  compare(old, object, [], found)
  return found
}

/** `path` is a stack, so that a path's text is built only for a difference. */
function compare(old: unknown, now: unknown, path: Segment[], found: Changes): void {
  if (found.moreChanges) return
  if (Array.isArray(old ?? now) && Array.isArray(now ?? old) && path.length < depthMax)
    compareLists((old ?? []) as unknown[], (now ?? []) as unknown[], path, found)
  else if (isRecord(old ?? now) && isRecord(now ?? old) && path.length < depthMax)
    compareRecords((old ?? {}) as Fields, (now ?? {}) as Fields, path, found)
  else if ((old ?? undefined) !== (now ?? undefined) && !(path.length >= depthMax && isEqual(old, now))) report(now, path, found)
}

function compareRecords(old: Fields, now: Fields, path: Segment[], found: Changes): void {
  const isMetadata = path.length === 1 && path[0] === 'metadata'
  for (const key in now) {
    const before = Object.hasOwn(old, key) ? old[key] : undefined
    if (before === now[key] || (isMetadata && ignoredMetadata.has(key))) continue
    path.push(key)
    compare(before, now[key], path, found)
    path.pop()
  }
  for (const key in old) {
    if (Object.hasOwn(now, key) || (isMetadata && ignoredMetadata.has(key))) continue
    path.push(key)
    compare(old[key], undefined, path, found)
    path.pop()
  }
}

function compareLists(old: readonly unknown[], now: readonly unknown[], path: Segment[], found: Changes): void {
  const byType = isConditions(path) && [...old, ...now].every((one) => typeof typeOf(one) === 'string')
  const keyed = (list: readonly unknown[]) => new Map(list.map((one, i) => [byType ? (typeOf(one) as string) : String(i), one]))
  if (old.length === now.length && old.every((one, i) => isEqual(one, now[i]))) return
  const before = keyed(old)
  const after = keyed(now)
  for (const element of new Set([...after.keys(), ...before.keys()])) {
    path.push({ element })
    const value = after.get(element)
    if (before.has(element) && after.has(element)) compare(before.get(element), value, path, found)
    else report(byType ? (value as Fields | undefined)?.status : value, path, found, byType)
    path.pop()
  }
}

function report(value: unknown, segments: readonly Segment[], found: Changes, isCondition = false): void {
  const path = formatPath(segments)
  if (found.changes.length === changesMax || path.length > pathLengthMax) {
    found.moreChanges = true
    return
  }
  found.digests?.push(digestOf(value))
  if (value === undefined || value === null) found.changes.push({ path, removed: true })
  else if (!isCondition && !withValue.test(path)) found.changes.push({ path })
  else if (typeof value === 'number' || typeof value === 'boolean') found.changes.push({ path, value })
  else found.changes.push(typeof value === 'string' ? { path, value: value.slice(0, valueLengthMax) } : { path })
}

/** FNV-1a, folded. */
function digestOf(value: unknown): number {
  const text = typeof value === 'object' ? canonicalJson(value) : String(value)
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return (hash ^ (hash >>> 16)) & 0xffff
}

function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || !a || !b) return false
  for (const key in a) if (!isEqual((a as Fields)[key], (b as Fields)[key])) return false
  for (const key in b) if (!Object.hasOwn(a, key) && (b as Fields)[key] !== undefined) return false
  return true
}

const typeOf = (condition: unknown): unknown => (condition as Fields | null)?.type
/** Conditions are named by type, because their order means nothing. */
export const isConditions = (path: readonly Segment[]): boolean => path.length === 2 && path[0] === 'status' && path[1] === 'conditions'

export function formatPath(segments: readonly Segment[]): string {
  let text = ''
  for (const segment of segments)
    if (typeof segment !== 'string') text += `[${segment.element.slice(0, keyLengthMax)}]`
    else if (/^[\w-]{1,320}$/.test(segment)) text += text ? `.${segment}` : segment
    else text += `[${JSON.stringify(segment.slice(0, keyLengthMax))}]`
  return text
}
