import type { KubeObject } from '../meta/object.js'
import type { ObjectSchema } from '../schema/types.js'
import { inVersion, type Version } from './field-owners.js'
import { difference, emptySet, type FieldSet, intersection, isEmptySet, union } from './field-set.js'
import { type Managed, type ManagerRecord, managerIdentifier } from './managed-fields.js'
import { removePaths } from './typed-merge.js'
import { typedSet, withNamedFields } from './typed-set.js'
import { typeOf } from './typed-value.js'

/** Removes from `merged` the fields in `last`, the manager's previous record, that no manager owns any more. */
export function pruneApplied(merged: KubeObject, managed: Managed, last: ManagerRecord, version: Version): KubeObject {
  if (isEmptySet(last.set)) return merged
  // Fast path for nearly every apply: all previously applied fields are applied again, so nothing is pruned.
  const now = managed.get(managerIdentifier(last))
  if (now?.apiVersion === last.apiVersion && isEmptySet(difference(last.set, now.set))) return merged
  const at = inVersion(merged, version, last.apiVersion)
  if (at === undefined) return merged
  const type = typeOf(at.schema)
  const lastSet = withNamedFields(last.set, type)
  const emptied = { object: removePaths(type, at.object, lastSet, version.prunesToNull) as KubeObject, schema: at.schema }
  const kept = addBackOwnedItems(at, emptied, last.apiVersion, managed, version)
  const keptSet = withNamedFields(typedSet(type, kept.object), type)
  const mergedSet = withNamedFields(typedSet(type, at.object), type)
  const pruned = removePaths(type, at.object, intersection(difference(mergedSet, keptSet), lastSet), version.prunesToNull) as KubeObject
  if (last.apiVersion === version.apiVersion) return pruned
  return version.convert?.(pruned, version.apiVersion)?.object ?? merged
}

interface Versioned {
  readonly object: KubeObject
  readonly schema: ObjectSchema
}

/** Adds back to `emptied` every item that a manager owns. The result is in the same version as the input. */
function addBackOwnedItems(merged: Versioned, emptied: Versioned, apiVersion: string, managed: Managed, version: Version): Versioned {
  const owned = new Map<string, FieldSet>([[apiVersion, emptySet]])
  for (const record of managed.values()) owned.set(record.apiVersion, union(owned.get(record.apiVersion) ?? emptySet, record.set))
  let result = emptied
  for (const [ownedVersion, set] of owned) {
    const mergedIn = ownedVersion === apiVersion ? merged : version.convert?.(merged.object, ownedVersion)
    const resultIn = ownedVersion === apiVersion ? result : version.convert?.(result.object, ownedVersion)
    if (mergedIn === undefined || resultIn === undefined) continue
    const type = typeOf(mergedIn.schema)
    const [all, left] = [mergedIn, resultIn].map(({ object }) => withNamedFields(typedSet(type, object), type)) as [FieldSet, FieldSet]
    const unowned = difference(all, union(left, withNamedFields(set, type)))
    const object = removePaths(type, mergedIn.object, unowned, version.prunesToNull) as KubeObject
    const back = ownedVersion === apiVersion ? { object, schema: merged.schema } : version.convert?.(object, apiVersion)
    if (back !== undefined) result = back
  }
  return result
}
