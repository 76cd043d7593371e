/** Tells the API requests that do a controller's work from those that only accompany it. */
import type { FilterName } from './filters.js'

/** Such as 'widgets.example.com' or 'pods'. */
export const qualifiedResource = ({ resource, group }: { readonly resource: string; readonly group: string }): string =>
  group ? `${resource}.${group}` : resource

export const isWriteVerb = (verb: string): boolean => ['create', 'update', 'patch', 'delete', 'deletecollection'].includes(verb)

/** The filter for the requests of this qualified resource, if they are no work. A custom resource can have any plural, so the group decides. */
export function filterOfResource(qualified: string): FilterName | undefined {
  if (qualified === 'events' || qualified === 'events.events.k8s.io') return 'event-request'
  if (qualified === 'leases.coordination.k8s.io') return 'lease-request'
  return /^\w+reviews\.(authentication|authorization)\.k8s\.io$/.test(qualified) ? 'access-review' : undefined
}

/** Whether the Leases of this namespace belong to Kubernetes' own components. */
export const hasSystemLeases = (namespace: string | undefined): boolean => namespace === 'kube-node-lease' || namespace === 'kube-system'
