/**
 * Computes how a change to an object affects its field managers. In an update (track-update.ts) the writer takes over the fields that it
 * changes. In an apply (server-side-apply.ts) that is a conflict unless forced. Upstream: structured-merge-diff/merge/update.go.
 */
import type { KubeObject } from '../meta/object.js'
import type { ObjectSchema } from '../schema/types.js'
import { difference, type FieldFilter, type FieldSet, intersection, isEmptySet } from './field-set.js'
import type { Managed } from './managed-fields.js'
import { type Comparison, changedPaths, compareTyped, filterComparison } from './typed-compare.js'
import { typeOf } from './typed-value.js'

/** Converts an object to another version of its kind. Returns undefined if that version does not exist. */
export type ConvertVersion = (
  object: KubeObject,
  apiVersion: string,
) => { readonly object: KubeObject; readonly schema: ObjectSchema } | undefined

/** The request's API version, and the conversion to other versions. */
export interface Version {
  readonly apiVersion: string
  readonly schema: ObjectSchema
  /** Without it, records of other versions are dropped. */
  readonly convert?: ConvertVersion | undefined
  /** The request's reset fields do not apply to the records of other versions. */
  readonly resetsOnlyOwnVersion?: boolean
  /** A map or list that an apply empties becomes null, as in Kubernetes 1.34. */
  readonly prunesToNull?: boolean
}

/** Returns the object in `apiVersion`, or undefined if that version does not exist. */
export function inVersion(
  object: KubeObject,
  version: Version,
  apiVersion: string,
): { object: KubeObject; schema: ObjectSchema } | undefined {
  if (apiVersion === version.apiVersion) return { object, schema: version.schema }
  return version.convert?.(object, apiVersion)
}

/** The unfiltered comparison in the writer's version, and its effect on other managers. */
export interface Change {
  readonly comparison: Comparison
  /** The changed fields that other managers own, by manager identifier. */
  readonly conflicts: ReadonlyMap<string, FieldSet>
  /** The fields removed from the object, by manager identifier. */
  readonly removed: ReadonlyMap<string, FieldSet>
}

/** Compares two objects, which have no managedFields, and intersects the changes with the fields of every manager except `writer`. */
export function compareWithOwners(change: {
  readonly before: KubeObject
  readonly after: KubeObject
  readonly version: Version
  readonly managed: Managed
  readonly writer: string
  readonly filter: FieldFilter | undefined
  /** See compareTyped(). */
  readonly literally?: boolean
}): Change {
  const { before, after, version, managed, filter, literally } = change
  const comparison = compareTyped(typeOf(version.schema), before, after, literally)
  const effects = new Map([[version.apiVersion, effectOf(comparison, filter)]])
  const conflicts = new Map<string, FieldSet>()
  const removed = new Map<string, FieldSet>()
  for (const [id, record] of managed) {
    if (id === change.writer) continue
    let seen = effects.get(record.apiVersion)
    if (seen === undefined) {
      const old = inVersion(before, version, record.apiVersion)
      const next = inVersion(after, version, record.apiVersion)
      if (old === undefined || next === undefined) {
        // The version is no longer served, so its managers are dropped.
        managed.delete(id)
        continue
      }
      seen = effectOf(
        compareTyped(typeOf(next.schema), old.object, next.object, literally),
        version.resetsOnlyOwnVersion ? undefined : filter,
      )
      effects.set(record.apiVersion, seen)
    }
    const taken = intersection(record.set, seen.changed)
    if (!isEmptySet(taken)) conflicts.set(id, taken)
    const lost = intersection(record.set, seen.removed)
    if (!isEmptySet(lost)) removed.set(id, lost)
  }
  return { comparison, conflicts, removed }
}

function effectOf(comparison: Comparison, filter: FieldFilter | undefined): { readonly changed: FieldSet; readonly removed: FieldSet } {
  const filtered = filterComparison(comparison, filter)
  return { changed: changedPaths(filtered), removed: filtered.removed }
}

/** Removes conflicting and deleted fields from the managers, and drops managers that own nothing. */
export function takeFields(managed: Managed, { conflicts, removed }: Change): void {
  for (const sets of [conflicts, removed]) {
    for (const [id, set] of sets) {
      const record = managed.get(id)
      if (record === undefined) continue
      const left = difference(record.set, set)
      if (left !== record.set) managed.set(id, { ...record, set: left })
    }
  }
  for (const [id, record] of managed) if (isEmptySet(record.set)) managed.delete(id)
}
