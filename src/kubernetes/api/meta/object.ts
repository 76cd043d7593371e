/** The types that all API objects share: apiVersion, kind and metadata. */
import type { ObjectMeta } from '../types/meta-v1.js'

export type { LabelSelector, ManagedFieldsEntry, ObjectMeta, OwnerReference } from '../types/meta-v1.js'

/** The fields that all API objects have. The generated types (Pod, Deployment and so on) are subtypes of it. */
export interface ApiObject {
  /** The API group and version, such as 'apps/v1'. */
  apiVersion: string
  /** The kind, such as 'Deployment'. */
  kind: string
  /** The name, namespace, labels and other standard metadata. */
  metadata: ObjectMeta
}

/** An object of any kind, like upstream's Unstructured. The kind's schema describes its other fields. */
export interface KubeObject extends ApiObject {
  [field: string]: unknown
}

export interface GroupVersionKind {
  readonly group: string
  readonly version: string
  readonly kind: string
}

export interface GroupVersionResource {
  readonly group: string
  readonly version: string
  readonly resource: string
}

export const resourceKeyOf = ({ group, version, resource }: GroupVersionResource): string => `${group}/${version}/${resource}`

/** Returns the apiVersion string, such as 'v1' for the core group or 'apps/v1'. */
export function apiVersionOf({ group, version }: { readonly group: string; readonly version: string }): string {
  return group === '' ? version : `${group}/${version}`
}

/** Splits an apiVersion into group and version. Returns undefined if it has an empty part or more than one slash. */
export function parseApiVersion(apiVersion: string): { group: string; version: string } | undefined {
  const parts = apiVersion.split('/')
  if (parts.length === 1 && parts[0]) return { group: '', version: parts[0] }
  if (parts.length === 2 && parts[0] && parts[1]) return { group: parts[0], version: parts[1] }
  return undefined
}

/** The fields of ObjectMeta, in Go's order. */
export const metadataFields: readonly (keyof ObjectMeta)[] = [
  'name',
  'generateName',
  'namespace',
  'selfLink',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'labels',
  'annotations',
  'ownerReferences',
  'finalizers',
  'managedFields',
]
