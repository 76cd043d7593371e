/**
 * Checks a rollout's bounds each time the Deployment controller scales a ReplicaSet. Scaling up must not exceed replicas + maxSurge.
 * Scaling down must not take the available pods below replicas - maxUnavailable, if there were that many before. The bounds do not
 * hold just after an adoption, a release, or a user's change to the size of one of the ReplicaSets.
 */

import { scaledValue } from '../../../../kubernetes/api/meta/int-or-string.js'
import { controllerOf } from '../../../../kubernetes/api/meta/owner-references.js'
import type { Deployment, ReplicaSet } from '../../../../kubernetes/api/types/apps-v1.js'
import { type ClusterState, describeObject, uidOf } from '../cluster-state.js'
import type { Finding, Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'
import { isSetByUser, Specs } from './specs.js'

/** How long the controller may take to see a ReplicaSet's change when there is no fault. */
const cacheLagMs = 10_000

export const deploymentRollout: Invariant = {
  name: 'DeploymentWithinBounds',
  description: 'A rolling update never scales above replicas + maxSurge, or below replicas - maxUnavailable available pods.',
  source: 'Kubernetes docs, "Rolling Update Deployment"; pkg/controller/deployment/rolling.go',
  begin() {
    const specs = new Specs('apps/Deployment')
    const stale = new StaleViews()
    /** By a Deployment's uid: when its ReplicaSets last changed in a way that the rollout did not plan. */
    const disturbedAtMs = new Map<string, number>()
    return {
      observe({ type, object, previous }, cluster) {
        if (specs.see(object)) {
          if (type === 'DELETED') specs.forget(object)
          return undefined
        }
        const scaled = ofKind('apps/ReplicaSet', object)
        if (!scaled) return undefined
        const earlier = ofKind('apps/ReplicaSet', previous)
        const views = stale.take(scaled, cluster)
        if (earlier && (type === 'DELETED' || (scaled.status?.availableReplicas ?? 0) < available(earlier)))
          stale.recordLoss(earlier, cluster)
        if (type === 'DELETED') return undefined
        const owner = controllerOf(object)
        const uid = owner?.uid ?? ''
        const formerUid = earlier && controllerOf(earlier)?.uid
        const isResized = earlier?.spec?.replicas !== scaled.spec?.replicas
        if ((earlier && formerUid !== owner?.uid) || (isResized && isSetByUser(scaled, 'spec', 'replicas')))
          for (const one of [uid, formerUid ?? '']) disturbedAtMs.set(one, cluster.timeMs)
        if (mayBeUnseen(disturbedAtMs.get(uid), cluster)) return undefined
        // A fault can delay a write until after its controller has timed out and moved on. It still applies if the ReplicaSet is unchanged.
        const late = cluster.faultPeriods().length > 0 ? specs.outdatedAfter(uid, Number(previous?.metadata.resourceVersion ?? 0)) : []
        const versions = [...late, ...specs.of(uid)]
        const mayBeUnbounded = versions.some(({ spec }) => spec?.strategy?.type === 'Recreate' || spec?.paused)
        if (!owner || versions.length === 0 || mayBeUnbounded) return undefined
        const replicas = scaled.spec?.replicas ?? 0
        const before = earlier?.spec?.replicas ?? 0
        const sets = cluster.controlledBy<ReplicaSet>(owner.uid, 'apps/ReplicaSet')
        const messages =
          replicas > before ? tooMany(sets, versions) : replicas < before ? tooFew(sets, scaled, before, versions, views, cluster) : []
        return messages.map(
          (message): Finding => ({ objects: [`Deployment ${object.metadata.namespace}/${owner.name}`, describeObject(object)], message }),
        )
      },
    }
  },
}

/**
 * Tracks outdated views of a Deployment's ReplicaSets that the controller may still act on. A write's resourceVersion guards only the
 * ReplicaSet that it scales, so a sibling can lose pods unnoticed. It does prove that the cache had every change up to that version.
 */
class StaleViews {
  /** By a ReplicaSet's uid: its siblings as they were before each loss since its own last change. */
  readonly #views = new Map<string, { readonly siblings: readonly ReplicaSet[]; readonly untilMs: number }[]>()

  /** Records the view from before a ReplicaSet lost available pods. `earlier` is its version from then. */
  recordLoss(earlier: ReplicaSet, cluster: ClusterState): void {
    const others = cluster
      .controlledBy<ReplicaSet>(controllerOf(earlier)?.uid ?? '', 'apps/ReplicaSet')
      .filter((set) => uidOf(set) !== uidOf(earlier))
    for (const set of others) {
      const siblings = [earlier, ...others.filter((other) => other !== set)]
      this.#views.set(uidOf(set), [...this.#recent(set, cluster), { siblings, untilMs: cluster.timeMs }])
    }
  }

  /** Returns the views of its siblings that a change of this ReplicaSet may be based on, and forgets them. */
  take(set: ReplicaSet, cluster: ClusterState): (readonly ReplicaSet[])[] {
    const views = this.#recent(set, cluster)
    this.#views.delete(uidOf(set))
    return views.map(({ siblings }) => siblings)
  }

  #recent(set: ReplicaSet, cluster: ClusterState) {
    return (this.#views.get(uidOf(set)) ?? []).filter(({ untilMs }) => mayBeUnseen(untilMs, cluster))
  }
}

/** Whether the controller's cache may still lack a change that was made at this time. */
function mayBeUnseen(atMs: number | undefined, { faults, timeMs, calmSinceMs }: ClusterState): boolean {
  return atMs !== undefined && (faults > 0 || timeMs - Math.max(atMs, calmSinceMs) <= cacheLagMs)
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
  staleViews: readonly (readonly ReplicaSet[])[],
  cluster: ClusterState,
): string[] {
  if (cluster.faults > 0) return []
  const bound = Math.min(...versions.map((version) => rollingBounds(version).least))
  // Only a status may be stale. The sizes are the controller's own writes.
  const believed = (set: ReplicaSet): number => available(set, cluster.byUid<ReplicaSet>(uidOf(set))?.spec?.replicas)
  if (staleViews.some((siblings) => available(scaled) + sum(siblings, believed) >= bound)) return []
  const after = sum(sets, (set) => available(set))
  const was = after - available(scaled) + available(scaled, before)
  return was >= bound && after < bound ? [`scaled down from ${was} to ${after} available replicas; the minimum is ${bound}`] : []
}

/** Returns the available pods that remain at this size. A ReplicaSet deletes its unavailable pods first. */
function available(set: ReplicaSet, replicas = set.spec?.replicas ?? 0): number {
  return Math.min(set.status?.availableReplicas ?? 0, replicas)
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
