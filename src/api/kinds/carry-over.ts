/** Helpers with which prepare functions reset parts of an object (like apimachinery's ResetObjectMetaForStatus). */

import { cloneJson } from '../../base/records.js'
import type { ApiObject } from '../meta/object.js'

type ObjectWithStatus = ApiObject & { spec?: unknown; status?: unknown }

const preservedMetadata = ['generation', 'labels', 'annotations', 'finalizers', 'ownerReferences', 'deletionTimestamp'] as const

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

/** Replaces the status with an empty one, as a create does. */
export function clearStatus(object: ObjectWithStatus): void {
  object.status = {}
}

function keepField<T extends object, K extends keyof T>(object: T, old: T, name: K): void {
  if (old[name] === undefined) delete object[name]
  else object[name] = cloneJson(old[name])
}
