/**
 * Updates managedFields on every create, update and patch that is not an apply. The writer takes ownership of the fields that it adds or
 * changes, other managers lose them, and removed fields have no owner. The steps follow FieldManager.Update in
 * apimachinery/pkg/util/managedfields/internal.
 */
import { omitUntracked } from '../codec/omit-empty.js'
import type { KubeObject } from '../meta/object.js'
import { compareWithOwners, takeFields, type Version } from './field-owners.js'
import { difference, emptySet, type FieldFilter, type FieldSet, filterSet, isEmptySet, union } from './field-set.js'
import {
  capUpdateManagers,
  decodeManaged,
  decodeManagedOrNone,
  encodeManaged,
  isReset,
  type Managed,
  type ManagerRecord,
  managerIdentifier,
  reconcileWithSchema,
  stripServerFields,
  touched,
  withManagedFields,
} from './managed-fields.js'
import { ItemError } from './path-element.js'
import { changedPaths } from './typed-compare.js'

/**
 * Fields that the API server resets regardless of the request, so the request's manager does not take ownership of them. Either a list of
 * dotted paths, such as 'status' or 'metadata.deletionTimestamp', or `only`, which lists the paths that are not reset. There, '*' matches
 * any item, as in 'spec.containers.*.resources'.
 */
export type ResetFields = readonly string[] | { readonly only: readonly string[] }

export interface TrackUpdateOptions extends Version {
  /** The live object, or undefined for a create. */
  readonly old?: KubeObject | undefined
  /** The new object, after defaulting. */
  readonly updated: KubeObject
  /** The field manager's name. '' becomes `unknown`. */
  readonly manager: string
  /** '' or absent for the main resource. */
  readonly subresource?: string | undefined
  /** Milliseconds since the epoch. */
  readonly now: number
  readonly resetFields?: ResetFields | undefined
}

/** Returns the new object with updated managedFields. The arguments are not modified. */
export function trackUpdate(options: TrackUpdateOptions): KubeObject {
  const { old, updated, subresource = '' } = options
  const managed = managedBefore(old, updated, subresource)
  // An existing object without managedFields stays untracked until its first apply.
  if (managed.size === 0 && old?.metadata.uid) return withoutManagedFields(updated)
  try {
    recordUpdate(managed, options)
  } catch (error) {
    if (!(error instanceof ItemError)) throw error
    // A list item without its key cannot be tracked, so managedFields is cleared.
    return withoutManagedFields(updated)
  }
  capUpdateManagers(managed)
  return { ...updated, metadata: withManagedFields(updated.metadata, encodeManaged(managed)) }
}

export function withoutManagedFields(object: KubeObject): KubeObject {
  return object.metadata.managedFields === undefined ? object : { ...object, metadata: withManagedFields(object.metadata, undefined) }
}

/**
 * Returns the records to start from. Clients may edit or reset managedFields, so valid records in the request take precedence over the live
 * object's. Those in a subresource request are ignored.
 */
function managedBefore(old: KubeObject | undefined, updated: KubeObject, subresource: string): Managed {
  const live = old?.metadata.managedFields
  const sent = updated.metadata.managedFields
  if (subresource !== '') return decodeManagedOrNone(live)
  if (isReset(sent)) return new Map()
  try {
    const managed = decodeManaged(sent)
    if (managed.size > 0) return managed
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
  }
  return decodeManagedOrNone(live)
}

/** Records the update in `managed`. Throws ItemError for a list item without its key. */
export function recordUpdate(
  managed: Managed,
  options: Omit<TrackUpdateOptions, 'subresource'> & { readonly subresource?: string | undefined },
): void {
  const { apiVersion, schema, convert, now } = options
  const after = omitUntracked(withoutManagedFields(options.updated), schema)
  const before = withoutManagedFields(options.old ?? emptyObject(after))
  const filter = fieldFilter(options.resetFields)
  reconcileWithSchema(managed, (wanted) => (wanted === apiVersion ? schema : convert?.(after, wanted)?.schema))
  // No record is exempt as the writer's. Its old record loses the changed fields too, and gets them back below.
  const change = compareWithOwners({ before, after, version: options, managed, writer: '', filter })
  takeFields(managed, change)
  const taken = stripServerFields(filterSet(changedPaths(change.comparison), filter))
  if (isEmptySet(taken)) return
  const record: ManagerRecord = {
    manager: options.manager || 'unknown',
    operation: 'Update',
    apiVersion,
    subresource: options.subresource ?? '',
    set: taken,
  }
  const id = managerIdentifier(record)
  managed.set(id, touched(record, managed.get(id), now))
}

/** Returns the object that a create is compared with, which has only apiVersion and kind. */
export function emptyObject({ apiVersion, kind }: Pick<KubeObject, 'apiVersion' | 'kind'>): KubeObject {
  return { apiVersion, kind, metadata: {} as KubeObject['metadata'] }
}

const filters = new WeakMap<object, FieldFilter>()

/** Returns the cached field filter for resetFields. */
export function fieldFilter(reset: ResetFields | undefined): FieldFilter | undefined {
  if (reset === undefined) return undefined
  let filter = filters.get(reset)
  if (filter === undefined) filters.set(reset, (filter = makeFilter(reset)))
  return filter
}

function makeFilter(reset: ResetFields): FieldFilter {
  if ('only' in reset) return { type: 'include', patterns: reset.only.map((path) => path.split('.')) }
  let set: FieldSet = emptySet
  for (const path of reset) {
    let node: FieldSet = emptySet
    for (const name of path.split('.').reverse()) node = { [`f:${name}`]: node }
    set = union(set, node)
  }
  return { type: 'exclude', set: difference(set, emptySet) }
}
