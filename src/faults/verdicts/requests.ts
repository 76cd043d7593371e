/** Distinguishes the API requests that do a controller's work from incidental ones: Events, Leases and access reviews. */
import type { FilterName } from './filters.js'

/** Returns a resource's name with its group, such as 'widgets.example.com', or just 'pods' in the core group. */
export const qualifiedResource = ({ resource, group }: { readonly resource: string; readonly group: string }): string =>
  group ? `${resource}.${group}` : resource

export const isWriteVerb = (verb: string): boolean => ['create', 'update', 'patch', 'delete', 'deletecollection'].includes(verb)

/**
 * Returns the filter that hides the requests for this qualified resource, or undefined if they are real work. The group is compared too,
 * because a custom resource can have any plural.
 */
export function filterOfResource(qualified: string): FilterName | undefined {
  if (qualified === 'events' || qualified === 'events.events.k8s.io') return 'event-request'
  if (qualified === 'leases.coordination.k8s.io') return 'lease-request'
  return /^\w+reviews\.(authentication|authorization)\.k8s\.io$/.test(qualified) ? 'access-review' : undefined
}

/** Whether the Leases of this namespace belong to Kubernetes' own components. */
export const hasSystemLeases = (namespace: string | undefined): boolean => namespace === 'kube-node-lease' || namespace === 'kube-system'
