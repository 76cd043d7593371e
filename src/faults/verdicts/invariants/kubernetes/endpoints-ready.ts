/** A ready endpoint must refer to a pod that exists, is ready and is not terminating. The controller may lag by `reactionMs`. */

import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import type { Pod, Service } from '../../../../kubernetes/api/types/core-v1.js'
import type { Endpoint, EndpointSlice } from '../../../../kubernetes/api/types/discovery-v1.js'
import { type ClusterState, describeObject, groupKindOf, uidOf } from '../cluster-state.js'
import { type Invariant, Overdue } from '../invariant.js'
import { ofKind } from '../kinds.js'
import { isReady } from './pods.js'

export const endpointsReady: Invariant = {
  name: 'EndpointsOnlyReady',
  description:
    'An endpoint does not stay ready for longer than the time limit after its pod becomes unready, starts terminating or is deleted.',
  source: 'Kubernetes docs, "EndpointSlices", conditions; KEP-1672',
  begin({ reactionMs }) {
    const overdue = new Overdue(reactionMs)
    /** `marked` has the endpoints with a problem, by slice. `slicesOf` has the slices that refer to each pod. */
    const marked = new Map<string, Set<string>>()
    const slicesOf = new Map<string, Set<string>>()
    const check = (slice: EndpointSlice, cluster: ClusterState): void => {
      const uid = uidOf(slice)
      const before = marked.get(uid) ?? new Set<string>()
      const now = new Set<string>()
      const isGone = cluster.byUid(uid) === undefined
      for (const endpoint of isGone || publishesNotReady(slice, cluster) || isAbandoned(slice, cluster) ? [] : (slice.endpoints ?? [])) {
        const problem = problemOf(endpoint, slice, cluster)
        const key = `${uid} ${endpoint.targetRef?.uid}`
        const pod = endpoint.targetRef?.uid ?? ''
        const slices = slicesOf.get(pod)
        if (slices) slices.add(uid)
        else slicesOf.set(pod, new Set([uid]))
        if (!problem) continue
        now.add(key)
        overdue.mark(key, cluster, {
          objects: [describeObject(slice), `Pod ${endpoint.targetRef?.namespace}/${endpoint.targetRef?.name}`],
          message: problem,
        })
      }
      for (const key of before) if (!now.has(key)) overdue.restart(key)
      marked.set(uid, now)
    }
    return {
      observe({ object }, cluster) {
        const changed = ofKind('discovery.k8s.io/EndpointSlice', object)
        if (changed) check(changed, cluster)
        if (groupKindOf(object) === 'Service')
          for (const [uid, keys] of marked) {
            const slice = keys.size > 0 ? cluster.byUid<EndpointSlice>(uid) : undefined
            if (slice) check(slice, cluster)
          }
        if (groupKindOf(object) === 'Pod')
          for (const uid of slicesOf.get(uidOf(object)) ?? []) {
            const slice = cluster.byUid<EndpointSlice>(uid)
            if (slice) check(slice, cluster)
          }
        return undefined
      },
      tick: (cluster) => overdue.due(cluster),
      pending: () => overdue.pending(),
    }
  },
}

/** With publishNotReadyAddresses, a Service's endpoints are always ready. */
function publishesNotReady({ metadata }: EndpointSlice, cluster: ClusterState): boolean {
  const service = cluster.get<Service>('Service', metadata.namespace, metadata.labels?.['kubernetes.io/service-name'] ?? '')
  return service?.spec?.publishNotReadyAddresses === true
}

/** The controllers stop updating a terminating slice, and what they leave behind when a Service loses its selector or orphans it. */
function isAbandoned({ metadata }: EndpointSlice, cluster: ClusterState): boolean {
  const { namespace, labels = {}, deletionTimestamp } = metadata
  const name = labels['kubernetes.io/service-name'] ?? ''
  const manager = labels['endpointslice.kubernetes.io/managed-by']
  if (manager === 'endpointslicemirroring-controller.k8s.io')
    return cluster.get('Endpoints', namespace, name)?.metadata.labels?.['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller'
  if (manager !== 'endpointslice-controller.k8s.io') return false
  const spec = cluster.get<Service>('Service', namespace, name)?.spec
  return deletionTimestamp !== undefined || !spec?.selector || spec.type === 'ExternalName'
}

function problemOf({ targetRef, conditions, addresses }: Endpoint, { metadata }: EndpointSlice, cluster: ClusterState): string | undefined {
  // An unset condition means ready (discovery/v1).
  if (targetRef?.kind !== 'Pod' || conditions?.ready === false) return undefined
  const pod = cluster.get<Pod>('Pod', targetRef.namespace ?? metadata.namespace, targetRef.name ?? '')
  if (!pod || (targetRef.uid && targetRef.uid !== pod.metadata.uid)) return 'a ready endpoint refers to a deleted pod'
  if (isPodTerminal(pod)) return 'a ready endpoint refers to a terminated pod'
  if (pod.metadata.deletionTimestamp) return 'a ready endpoint refers to a terminating pod'
  if (!isReady(pod)) return 'a ready endpoint refers to a pod that is not ready'
  const ips = (pod.status?.podIPs ?? []).map(({ ip }) => ip)
  const foreign = addresses.find((address) => !ips.includes(address))
  return foreign === undefined ? undefined : `a ready endpoint has address ${foreign}, but its pod has ${ips.join(' and ')}`
}
