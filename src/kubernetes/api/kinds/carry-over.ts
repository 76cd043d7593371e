/** Helpers with which prepare functions reset parts of an object (like apimachinery's ResetObjectMetaForStatus). */

import { cloneJson } from '../../../base/records.js'
import { type ApiObject, metadataFields } from '../meta/object.js'
import { equalJson } from '../patch/json-patch.js'

type ObjectWithStatus = ApiObject & { spec?: unknown; status?: unknown }

const preservedMetadata = ['generation', 'selfLink', 'labels', 'annotations', 'finalizers', 'ownerReferences', 'deletionTimestamp'] as const

/** Restores from `old` the metadata that a status update may not change. Leaves managedFields and resourceVersion alone. */
export function keepMetadata(object: ApiObject, old: ApiObject): void {
  for (const name of preservedMetadata) keepField(object.metadata, old.metadata, name)
}

/** Restores the status from `old`. */
export function keepStatus(object: ObjectWithStatus, old: ObjectWithStatus): void {
  keepField(object, old, 'status')
}

/** Restores the spec and metadata from `old`. */
export function keepAllButStatus(object: ObjectWithStatus, old: ObjectWithStatus): void {
  keepField(object, old, 'spec')
  keepMetadata(object, old)
}

/** Like keepAllButStatus(), but restores every metadata field except managedFields. */
export function keepSpecAndAllMetadata(object: ObjectWithStatus, old: ObjectWithStatus): void {
  keepField(object, old, 'spec')
  for (const name of metadataFields) if (name !== 'managedFields') keepField(object.metadata, old.metadata, name)
}

/** Increases the generation for any difference in a field, even an empty list for an absent one, as reflect.DeepEqual finds. */
export function countExactChange<T extends ApiObject>(object: T, old: T, name: keyof T): void {
  if (!equalJson(object[name], old[name])) object.metadata.generation = (old.metadata.generation ?? 0) + 1
}

/** Replaces the status with an empty one, as a create does. */
export function clearStatus(object: ObjectWithStatus): void {
  object.status = {}
}

function keepField<T extends object, K extends keyof T>(object: T, old: T, name: K): void {
  if (old[name] === undefined) delete object[name]
  else object[name] = cloneJson(old[name])
}
