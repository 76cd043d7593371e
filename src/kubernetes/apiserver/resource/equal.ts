/** Deep equality of objects, used to detect no-op updates and spec changes. */

import { getOwn } from '../../../base/records.js'
import type { KubeObject, ManagedFieldsEntry, ObjectMeta } from '../../api/meta/object.js'

/** Compares plain data. Key order is ignored, and an undefined property equals a missing one. */
export function sameData(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  if (Array.isArray(a) || Array.isArray(b))
    return Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((item, i) => sameData(item, b[i]))
  return sameFields(a as Record<string, unknown>, b as Record<string, unknown>)
}

function sameFields(a: Record<string, unknown>, b: Record<string, unknown>): boolean {
  for (const key of Object.keys(a)) if (!sameData(getOwn(a, key), getOwn(b, key))) return false
  for (const key of Object.keys(b)) if (getOwn(b, key) !== undefined && getOwn(a, key) === undefined) return false
  return true
}

/** Like sameData(), but ignores resourceVersion, selfLink and the timestamps in managedFields. */
export function sameObject(a: KubeObject, b: KubeObject): boolean {
  const { metadata: metadataA, ...restA } = a
  const { metadata: metadataB, ...restB } = b
  // Metadata is smaller, and most changes of the rest show in its generation or managedFields.
  return sameFields(comparable(metadataA), comparable(metadataB)) && sameFields(restA, restB)
}

/** Whether the objects are equal apart from metadata and status. If not, metadata.generation increases. */
export function sameSpec(a: KubeObject, b: KubeObject): boolean {
  const { metadata: _a, status: _sa, apiVersion: _va, kind: _ka, ...restA } = a
  const { metadata: _b, status: _sb, apiVersion: _vb, kind: _kb, ...restB } = b
  return sameFields(restA, restB)
}

function comparable({ resourceVersion: _revision, selfLink: _link, managedFields, ...rest }: ObjectMeta): Record<string, unknown> {
  return { ...rest, managedFields: managedFields?.length ? managedFields.map(withoutTime) : undefined }
}

function withoutTime({ time: _time, ...entry }: ManagedFieldsEntry): object {
  return entry
}
