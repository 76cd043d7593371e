/** With no active fault, every workload reaches its desired state within a time limit. */

import type { KubeObject } from '../../../api/meta/object.js'
import { describeObject, groupKindOf, uidOf } from '../cluster-state.js'
import { type Invariant, Overdue } from '../invariant.js'
import { ofKind } from '../kinds.js'
import { observedGenerationOf } from './specs.js'

export const convergence: Invariant = {
  name: 'Converges',
  description:
    'Within the time limit, Deployments, ReplicaSets, StatefulSets and DaemonSets have their desired pods, updated and ready, and pending deletions finish.',
  source: 'Kubernetes docs, "Controllers" (desired versus current state); kstatus',
  begin({ convergenceMs }) {
    const overdue = new Overdue(convergenceMs)
    return {
      observe({ type, object, previous }, cluster) {
        const key = uidOf(object)
        // A new generation restarts the time limit.
        const isNew = previous?.metadata.generation !== object.metadata.generation
        if (type === 'DELETED' || isNew) overdue.restart(key)
        if (type === 'DELETED') return undefined
        const wrong = unconverged(object)
        overdue.mark(key, cluster, wrong === undefined ? undefined : { objects: [describeObject(object)], message: wrong })
        return undefined
      },
      tick: (cluster) => overdue.due(cluster),
      pending: () => overdue.pending(),
    }
  },
}

/** Describes how an object differs from its desired state, or returns undefined if it has converged. */
export function unconverged(object: KubeObject): string | undefined {
  // Namespace deletion has its own invariant.
  if (object.metadata.deletionTimestamp) return groupKindOf(object) === 'Namespace' ? undefined : 'deletion has not finished'
  const deployment = ofKind('apps/Deployment', object)
  if (deployment) {
    const { spec, status } = deployment
    if (spec?.paused) return undefined
    const counts = { replicas: status?.replicas, updated: status?.updatedReplicas, available: status?.availableReplicas }
    return unobserved(object) ?? lacks(spec?.replicas ?? 1, counts)
  }
  const set = ofKind('apps/ReplicaSet', object) ?? ofKind('apps/StatefulSet', object)
  if (set) {
    const { spec, status } = set
    return unobserved(object) ?? lacks(spec?.replicas ?? 1, { replicas: status?.replicas, available: status?.availableReplicas })
  }
  const daemonSet = ofKind('apps/DaemonSet', object)
  if (!daemonSet) return undefined
  const { status } = daemonSet
  const counts = { scheduled: status?.currentNumberScheduled, available: status?.numberAvailable }
  return unobserved(object) ?? lacks(status?.desiredNumberScheduled ?? 0, counts)
}

function unobserved(object: KubeObject): string | undefined {
  const { generation = 0 } = object.metadata
  const observed = observedGenerationOf(object)
  return observed < generation ? `observedGeneration is ${observed}, but generation is ${generation}` : undefined
}

function lacks(wanted: number, counts: Readonly<Record<string, number | undefined>>): string | undefined {
  const wrong = Object.entries(counts).filter(([, count = 0]) => count !== wanted)
  return wrong.length === 0 ? undefined : `wants ${wanted}, has ${wrong.map(([name, count = 0]) => `${count} ${name}`).join(' and ')}`
}
