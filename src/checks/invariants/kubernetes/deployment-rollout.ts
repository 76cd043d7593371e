/**
 * Checks a rollout's bounds each time the Deployment controller scales a ReplicaSet. Scaling up must not exceed replicas + maxSurge.
 * Scaling down must not take the available pods below replicas - maxUnavailable, if there were that many before.
 */

import { scaledValue } from '../../../api/meta/int-or-string.js'
import { controllerOf } from '../../../api/meta/owner-references.js'
import type { Deployment, ReplicaSet } from '../../../api/types/apps-v1.js'
import { type ClusterState, describeObject } from '../cluster-state.js'
import type { Finding, Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'
import { Specs } from './specs.js'

export const deploymentRollout: Invariant = {
  name: 'DeploymentWithinBounds',
  description: 'A rolling update never scales above replicas + maxSurge, or below replicas - maxUnavailable available pods.',
  source: 'Kubernetes docs, "Rolling Update Deployment"; pkg/controller/deployment/rolling.go',
  begin() {
    const specs = new Specs('apps/Deployment')
    return {
      observe({ type, object, previous }, cluster) {
        if (specs.see(object)) {
          if (type === 'DELETED') specs.forget(object)
          return undefined
        }
        const scaled = ofKind('apps/ReplicaSet', object)
        if (type === 'DELETED' || !scaled) return undefined
        const owner = controllerOf(object)
        const uid = owner?.uid ?? ''
        // A fault can delay a write until after its controller has timed out and moved on. It still applies if the ReplicaSet is unchanged.
        const late = cluster.faultPeriods().length > 0 ? specs.outdatedAfter(uid, Number(previous?.metadata.resourceVersion ?? 0)) : []
        const versions = [...late, ...specs.of(uid)].filter(({ spec }) => spec?.strategy?.type !== 'Recreate' && !spec?.paused)
        if (!owner || versions.length === 0) return undefined
        const replicas = scaled.spec?.replicas ?? 0
        const before = ofKind('apps/ReplicaSet', previous)?.spec?.replicas ?? 0
        const sets = cluster.dependents<ReplicaSet>(owner.uid, 'apps/ReplicaSet')
        const messages =
          replicas > before ? tooMany(sets, versions) : replicas < before ? tooFew(sets, scaled, before, versions, cluster) : []
        return messages.map(
          (message): Finding => ({ objects: [`Deployment ${object.metadata.namespace}/${owner.name}`, describeObject(object)], message }),
        )
      },
    }
  },
}

function tooMany(sets: readonly ReplicaSet[], versions: readonly Deployment[]): string[] {
  const total = sum(sets, ({ spec }) => spec?.replicas ?? 0)
  const bound = Math.max(...versions.map((version) => rollingBounds(version).most))
  return total > bound ? [`scaled up to ${total} replicas in total; the maximum is ${bound}`] : []
}

/** Skipped while a fault is active, because pods can then fail without the controller knowing. */
function tooFew(
  sets: readonly ReplicaSet[],
  scaled: ReplicaSet,
  before: number,
  versions: readonly Deployment[],
  cluster: ClusterState,
): string[] {
  if (cluster.faults > 0) return []
  const bound = Math.min(...versions.map((version) => rollingBounds(version).least))
  // A ReplicaSet deletes its unavailable pods first.
  const available = (set: ReplicaSet, replicas = set.spec?.replicas ?? 0): number => Math.min(set.status?.availableReplicas ?? 0, replicas)
  const after = sum(sets, (set) => available(set))
  const was = after - available(scaled) + available(scaled, before)
  return was >= bound && after < bound ? [`scaled down from ${was} to ${after} available replicas; the minimum is ${bound}`] : []
}

/** Returns a rollout's minimum available and maximum total replicas (deploymentutil.ResolveFenceposts). */
function rollingBounds({ spec }: Deployment): { readonly least: number; readonly most: number } {
  const replicas = spec?.replicas ?? 1
  const { maxSurge = '25%', maxUnavailable = '25%' } = spec?.strategy?.rollingUpdate ?? {}
  const surge = scaledValue(maxSurge, replicas, true)
  const unavailable = scaledValue(maxUnavailable, replicas, false)
  return { most: replicas + surge, least: replicas - (surge === 0 && unavailable === 0 ? 1 : Math.min(unavailable, replicas)) }
}

function sum<T>(items: readonly T[], value: (item: T) => number): number {
  return items.reduce((total, item) => total + value(item), 0)
}
