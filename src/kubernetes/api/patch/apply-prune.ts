import { grouped } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import type { KubeObject } from '../meta/object.js'
import type { ObjectSchema, TypeSchema } from '../schema/types.js'
import { inVersion, type Version } from './field-owners.js'
import { difference, type FieldSet, intersection, isEmptySet, union, unionOfAll } from './field-set.js'
import { type Managed, type ManagerRecord, managerIdentifier } from './managed-fields.js'
import { removePaths } from './typed-merge.js'
import { typedSet, withNamedFields } from './typed-set.js'
import { typeOf } from './typed-value.js'

/** Removes from `merged` the fields in `last`, the manager's previous record, that no manager owns any more. */
export function* pruneApplied(merged: KubeObject, managed: Managed, last: ManagerRecord, version: Version): Steps<KubeObject> {
  if (isEmptySet(last.set)) return merged
  // Fast path for nearly every apply: all previously applied fields are applied again, so nothing is pruned.
  const now = managed.get(managerIdentifier(last))
  if (now?.apiVersion === last.apiVersion && isEmptySet(difference(last.set, now.set))) return merged
  const at = inVersion(merged, version, last.apiVersion)
  if (at === undefined) return merged
  const type = typeOf(at.schema)
  const lastSet = withNamedFields(last.set, type)
  const emptied = { object: removePaths(type, at.object, lastSet, version.prunesToNull) as KubeObject, schema: at.schema }
  const kept = yield* addBackOwnedItems(at, emptied, last.apiVersion, managed, version)
  const keptSet = yield* fieldsOf(type, kept.object)
  const mergedSet = yield* fieldsOf(type, at.object)
  const pruned = removePaths(type, at.object, intersection(difference(mergedSet, keptSet), lastSet), version.prunesToNull) as KubeObject
  if (last.apiVersion === version.apiVersion) return pruned
  return version.convert?.(pruned, version.apiVersion)?.object ?? merged
}

function* fieldsOf(type: TypeSchema, object: KubeObject): Steps<FieldSet> {
  yield
  const set = withNamedFields(typedSet(type, object), type)
  yield
  return set
}

interface Versioned {
  readonly object: KubeObject
  readonly schema: ObjectSchema
}

/** Adds back to `emptied` every item that a manager owns. The result is in the same version as the input. */
function* addBackOwnedItems(
  merged: Versioned,
  emptied: Versioned,
  apiVersion: string,
  managed: Managed,
  version: Version,
): Steps<Versioned> {
  const owners = grouped([...managed.values()], (record) => record.apiVersion)
  let result = emptied
  for (const ownedVersion of new Set([apiVersion, ...owners.keys()])) {
    const mergedIn = ownedVersion === apiVersion ? merged : version.convert?.(merged.object, ownedVersion)
    const resultIn = ownedVersion === apiVersion ? result : version.convert?.(result.object, ownedVersion)
    if (mergedIn === undefined || resultIn === undefined) continue
    const type = typeOf(mergedIn.schema)
    const all = yield* fieldsOf(type, mergedIn.object)
    const left = yield* fieldsOf(type, resultIn.object)
    const owned = unionOfAll(owners.get(ownedVersion)?.map(({ set }) => set) ?? [])
    const unowned = difference(all, union(left, withNamedFields(owned, type)))
    const object = removePaths(type, mergedIn.object, unowned, version.prunesToNull) as KubeObject
    const back = ownedVersion === apiVersion ? { object, schema: merged.schema } : version.convert?.(object, apiVersion)
    if (back !== undefined) result = back
  }
  return result
}
