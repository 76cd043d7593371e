/**
 * Maps managedFields between an object and its scale subresource, so that both have the same owners of replicas. Upstream:
 * apimachinery/pkg/util/managedfields/scalehandler.go.
 */
import { getOwn } from '../../../base/records.js'
import type { ManagedFieldsEntry } from '../meta/object.js'
import { difference, emptySet, type FieldSet, hasPath, isEmptySet } from './field-set.js'
import { decodeManaged, encodeManaged, type Managed, type ManagerRecord } from './managed-fields.js'

/** The path of the replicas field in each version of the parent resource, such as {'apps/v1': ['spec', 'replicas']}. */
export type ReplicasPaths = Readonly<Record<string, readonly string[]>>

const scaleVersion = 'autoscaling/v1'
const scalePath = ['f:spec', 'f:replicas']
const scaleSet: FieldSet = { 'f:spec': { 'f:replicas': emptySet } }
const elements = (path: readonly string[]): string[] => path.map((name) => `f:${name}`)

function setOf(path: readonly string[]): FieldSet {
  return path.reduceRight<FieldSet>((below, name) => ({ [`f:${name}`]: below }), emptySet)
}

/** Returns the managedFields of an object's Scale. */
export function scaleManagedFields(
  parent: readonly ManagedFieldsEntry[] | undefined,
  paths: ReplicasPaths,
): ManagedFieldsEntry[] | undefined {
  const scale: Managed = new Map()
  for (const [id, record] of decodeManaged(parent)) {
    const path = getOwn(paths, record.apiVersion)
    if (path !== undefined && hasPath(record.set, elements(path))) scale.set(id, { ...record, apiVersion: scaleVersion, set: scaleSet })
  }
  return encodeManaged(scale)
}

/** Returns the parent's managedFields after a write to its Scale. `apiVersion` is the parent's. */
export function parentManagedFields(options: {
  readonly parent: readonly ManagedFieldsEntry[] | undefined
  readonly scale: readonly ManagedFieldsEntry[] | undefined
  readonly paths: ReplicasPaths
  readonly apiVersion: string
}): ManagedFieldsEntry[] | undefined {
  const { paths, apiVersion } = options
  const scale = decodeManaged(options.scale)
  const parent: Managed = new Map()
  for (const [id, record] of decodeManaged(options.parent)) {
    const path = getOwn(paths, record.apiVersion)
    if (path === undefined || !hasPath(record.set, elements(path)) || scale.delete(id)) parent.set(id, record)
    else {
      // Another manager took over replicas. An Update's identifier includes the version, so as upstream it counts as another.
      const set = difference(record.set, setOf(path))
      if (!isEmptySet(set)) parent.set(id, { ...record, set })
    }
  }
  const own = getOwn(paths, apiVersion) ?? ['spec', 'replicas']
  for (const [id, record] of scale) {
    if (!hasPath(record.set, scalePath)) continue
    // No time is set, because upstream looks it up in the parent's records, which do not have this manager yet.
    const taken: ManagerRecord = { ...record, apiVersion, set: setOf(own), time: undefined }
    parent.set(id, taken)
  }
  return encodeManaged(parent)
}
