/**
 * Decodes and encodes metadata.managedFields. There is one record for each manager, operation and subresource, and for updates also each
 * API version. track-update.ts and server-side-apply.ts modify the records, which are then written back sorted by operation, time and name.
 * Upstream: apimachinery/pkg/util/managedfields/internal (managedfields.go, capmanagers.go and others).
 */

import { defined } from '../../../base/assert.js'
import type { ManagedFieldsEntry, ObjectMeta } from '../meta/object.js'
import { formatTime, normalizeTime } from '../meta/time.js'
import type { ObjectSchema, TypeSchema } from '../schema/types.js'
import { difference, emptySet, type FieldSet, isEmptySet, union, unionOfAll } from './field-set.js'
import { decodeFieldsV1, sortFieldSet } from './fields-v1.js'
import { childType, namedField, shapeOf, typeOf } from './typed-value.js'

/** The maximum number of Update records on an object. Older ones are merged into `ancient-changes`. */
const updateManagersMax = 10

/** A decoded managedFields entry. */
export interface ManagerRecord {
  readonly manager: string
  readonly operation: 'Apply' | 'Update'
  readonly apiVersion: string
  readonly subresource: string
  /** RFC 3339 with second precision. Absent if the entry has no time. */
  readonly time?: string | undefined
  readonly set: FieldSet
}

/** An object's records, keyed by managerIdentifier(). */
export type Managed = Map<string, ManagerRecord>

/** Returns the key that identifies a record, like upstream's BuildManagerIdentifier. It is also the sort key. */
export function managerIdentifier(record: Pick<ManagerRecord, 'manager' | 'operation' | 'apiVersion' | 'subresource'>): string {
  const { manager, operation, apiVersion, subresource } = record
  const name = manager ? `"manager":${JSON.stringify(manager)},` : ''
  const version = operation === 'Update' ? `,"apiVersion":${JSON.stringify(apiVersion)}` : ''
  return `{${name}"operation":"${operation}"${version}${subresource ? `,"subresource":${JSON.stringify(subresource)}` : ''}}`
}

const wellFormed = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/

/** Decodes managedFields. Throws a SyntaxError with upstream's message for an invalid entry. */
export function decodeManaged(entries: readonly ManagedFieldsEntry[] | undefined): Managed {
  const managed: Managed = new Map()
  for (const [i, entry] of (entries ?? []).entries()) {
    const { operation, apiVersion, fieldsType } = entry
    if (operation !== 'Apply' && operation !== 'Update') throw new SyntaxError('operation must be `Apply` or `Update`')
    if (!apiVersion) throw new SyntaxError('apiVersion must not be empty')
    if (!fieldsType) throw new SyntaxError(`missing fieldsType in managed fields entry ${i}`)
    if (fieldsType !== 'FieldsV1') throw new SyntaxError(`invalid fieldsType ${JSON.stringify(fieldsType)} in managed fields entry ${i}`)
    const time = entry.time === undefined || wellFormed.test(entry.time) ? entry.time : normalizeTime(entry.time)
    const set = decodeFieldsV1(entry.fieldsV1)
    const record: ManagerRecord = { manager: entry.manager ?? '', operation, apiVersion, subresource: entry.subresource ?? '', time, set }
    managed.set(managerIdentifier(record), record)
  }
  return managed
}

/** Like decodeManaged(), but returns no records if any entry is invalid. */
export function decodeManagedOrNone(entries: readonly ManagedFieldsEntry[] | undefined): Managed {
  try {
    return decodeManaged(entries)
  } catch (error) {
    if (error instanceof SyntaxError) return new Map()
    throw error
  }
}

/** Encodes records as managedFields. Returns undefined if there are none. */
export function encodeManaged(managed: Managed): ManagedFieldsEntry[] | undefined {
  if (managed.size === 0) return undefined
  return [...managed.values()].sort(compareRecords).map(encodeRecord)
}

/** Sets the keys in the order in which upstream writes them. */
function encodeRecord({ manager, operation, apiVersion, time, set, subresource }: ManagerRecord): ManagedFieldsEntry {
  const entry: ManagedFieldsEntry = {}
  if (manager) entry.manager = manager
  entry.operation = operation
  entry.apiVersion = apiVersion
  if (time) entry.time = time
  entry.fieldsType = 'FieldsV1'
  entry.fieldsV1 = sortFieldSet(set) as Record<string, unknown>
  if (subresource) entry.subresource = subresource
  return entry
}

const epoch = '1970-01-01T00:00:00Z'

function compareRecords(a: ManagerRecord, b: ManagerRecord): number {
  return (
    compareStrings(a.operation, b.operation) ||
    compareStrings(a.time ?? epoch, b.time ?? epoch) ||
    compareStrings(a.manager, b.manager) ||
    compareStrings(a.apiVersion, b.apiVersion) ||
    compareStrings(a.subresource, b.subresource)
  )
}

const compareStrings = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

/** Reports whether the client asks to clear managedFields, by sending `[]` or `[{}]`. */
export function isReset(entries: readonly ManagedFieldsEntry[] | undefined): boolean {
  if (entries === undefined) return false
  return (
    entries.length === 0 || (entries.length === 1 && Object.values(entries[0] ?? {}).every((value) => value === undefined || value === ''))
  )
}

/** Returns a copy of the metadata with managedFields replaced or removed. */
export function withManagedFields(metadata: ObjectMeta, entries: ManagedFieldsEntry[] | undefined): ObjectMeta {
  const { managedFields: _, ...rest } = metadata
  return entries === undefined ? rest : { ...rest, managedFields: entries }
}

const leaf = (): FieldSet => emptySet
const stripped: FieldSet = {
  'f:apiVersion': leaf(),
  'f:kind': leaf(),
  'f:metadata': {
    '.': leaf(),
    'f:name': leaf(),
    'f:namespace': leaf(),
    'f:creationTimestamp': leaf(),
    'f:selfLink': leaf(),
    'f:uid': leaf(),
    'f:clusterName': leaf(),
    'f:generation': leaf(),
    'f:managedFields': leaf(),
    'f:resourceVersion': leaf(),
  },
}

/** Removes the fields that identify the object or are set by the server. No manager owns these. */
export function stripServerFields(set: FieldSet): FieldSet {
  return difference(set, stripped)
}

/** Merges the oldest Update records, per API version, until at most updateManagersMax remain. */
export function capUpdateManagers(managed: Managed): void {
  const updates = [...managed].filter(([, record]) => record.operation === 'Update')
  if (updates.length <= updateManagersMax) return
  updates.sort(([a, x], [b, y]) => compareStrings(x.time ?? epoch, y.time ?? epoch) || compareStrings(a, b))
  let left = updates.length
  const firstOfVersion = new Map<string, string>()
  const setsOfBucket = new Map<string, FieldSet[]>()
  for (const [id, record] of updates) {
    if (left <= updateManagersMax) break
    const { apiVersion } = record
    const first = firstOfVersion.get(apiVersion)
    if (first === undefined) {
      firstOfVersion.set(apiVersion, id)
      continue
    }
    const bucket: ManagerRecord = { manager: 'ancient-changes', operation: 'Update', apiVersion, subresource: '', set: emptySet }
    const bucketId = managerIdentifier(bucket)
    const before = managed.get(bucketId) ?? managed.get(first)
    if (!managed.has(bucketId)) managed.delete(first)
    managed.delete(id)
    managed.set(bucketId, { ...bucket, time: record.time })
    const sets = setsOfBucket.get(bucketId) ?? [before?.set ?? emptySet]
    sets.push(record.set)
    setsOfBucket.set(bucketId, sets)
    left--
  }
  for (const [id, sets] of setsOfBucket) managed.set(id, { ...defined(managed.get(id), 'a bucket has a record'), set: unionOfAll(sets) })
}

/**
 * Updates records that were written under an earlier schema. A manager that owned part of a value that is now atomic owns all of it. As
 * upstream, a change from atomic to granular needs no update.
 */
export function reconcileWithSchema(managed: Managed, schemaOf: (apiVersion: string) => ObjectSchema | undefined): void {
  const versions = new Set(Array.from(managed.values(), ({ apiVersion }) => apiVersion))
  const schemas = new Map(Array.from(versions, (apiVersion) => [apiVersion, schemaOf(apiVersion)]))
  for (const [id, record] of managed) {
    const schema = schemas.get(record.apiVersion)
    if (schema === undefined) continue
    const set = reconcile(record.set, typeOf(schema))
    if (set !== record.set) managed.set(id, { ...record, set })
  }
}

function reconcile(set: FieldSet, type: TypeSchema): FieldSet {
  let out: Record<string, FieldSet> | undefined
  for (const element in set) {
    const node = set[element] as FieldSet
    if (element === '.' || isEmptySet(node)) continue
    const inner = typeBelow(type, element)
    if (inner === undefined || inner.type === 'any') continue
    const next = shapeOf(inner, undefined) === 'atomic' ? emptySet : reconcile(node, inner)
    if (next === node) continue
    out ??= { ...set }
    out[element] = next
  }
  return out ?? set
}

function typeBelow(type: TypeSchema, element: string): TypeSchema | undefined {
  if (!element.startsWith('f:')) return type.type === 'list' ? type.items : undefined
  const name = element.slice(2)
  return type.type === 'object' && namedField(type, name) === undefined ? undefined : childType(type, name)
}

/** Returns the record with its previous fields added and its time set to `now`. */
export function touched(record: ManagerRecord, before: ManagerRecord | undefined, now: number): ManagerRecord {
  return { ...record, set: before === undefined ? record.set : union(record.set, before.set), time: formatTime(now) }
}
