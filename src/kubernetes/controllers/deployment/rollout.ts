import { assert } from '../../../base/assert.js'
import { resolveFenceposts } from '../../api/meta/rolling-update.js'
import type { Deployment, ReplicaSet } from '../../api/types/apps-v1.js'

export const desiredReplicasAnnotation = 'deployment.kubernetes.io/desired-replicas'
export const maxReplicasAnnotation = 'deployment.kubernetes.io/max-replicas'

export function replicasOf({ spec }: { readonly spec?: { readonly replicas?: number | undefined } | undefined }): number {
  return spec?.replicas ?? 1
}

export function isRollingUpdate({ spec }: Deployment): boolean {
  return spec?.strategy?.type !== 'Recreate'
}

export function maxSurgeOf(deployment: Deployment): number {
  return isRollingUpdate(deployment) ? resolveFenceposts(deployment).surge : 0
}

export function maxUnavailableOf(deployment: Deployment): number {
  const desired = replicasOf(deployment)
  if (!isRollingUpdate(deployment) || desired === 0) return 0
  return Math.min(resolveFenceposts(deployment).unavailable, desired)
}

export function totalReplicas(replicaSets: readonly ReplicaSet[]): number {
  return replicaSets.reduce((sum, one) => sum + replicasOf(one), 0)
}

export function totalAvailable(replicaSets: readonly ReplicaSet[]): number {
  return replicaSets.reduce((sum, { status }) => sum + (status?.availableReplicas ?? 0), 0)
}

/**
 * Returns the available replicas, capped at spec.replicas. After a scale-down the status still counts pods that are about to be deleted,
 * and those must not justify a second scale-down.
 */
function availableOf(replicaSet: ReplicaSet): number {
  return Math.min(replicaSet.status?.availableReplicas ?? 0, replicasOf(replicaSet))
}

/** Returns the replica count that the new ReplicaSet may have. `all` includes the new ReplicaSet if it exists. */
export function newReplicasOf(deployment: Deployment, all: readonly ReplicaSet[], newSize: number): number {
  const desired = replicasOf(deployment)
  if (!isRollingUpdate(deployment)) return desired
  const room = desired + maxSurgeOf(deployment) - totalReplicas(all)
  if (room <= 0) return newSize
  return newSize + Math.min(room, desired - newSize)
}

/** Returns new sizes for the old ReplicaSets. Unavailable replicas are removed first, then available ones up to maxUnavailable. */
export function scaleDownOld(
  deployment: Deployment,
  newSet: ReplicaSet | undefined,
  old: readonly ReplicaSet[],
): { replicaSet: ReplicaSet; replicas: number }[] {
  const minAvailable = replicasOf(deployment) - maxUnavailableOf(deployment)
  const all = newSet ? [...old, newSet] : old
  const newUnavailable = newSet ? replicasOf(newSet) - availableOf(newSet) : 0
  let cleanup = totalReplicas(all) - minAvailable - newUnavailable
  if (totalReplicas(old) === 0 || cleanup <= 0) return []
  const sizes = old.map((replicaSet) => ({ replicaSet, replicas: replicasOf(replicaSet) }))
  for (const one of sizes) {
    const taken = Math.max(0, Math.min(cleanup, one.replicas - availableOf(one.replicaSet)))
    one.replicas -= taken
    cleanup -= taken
  }
  let spare = all.reduce((sum, one) => sum + availableOf(one), 0) - minAvailable
  for (const one of sizes) {
    const taken = Math.max(0, Math.min(spare, one.replicas))
    one.replicas -= taken
    spare -= taken
  }
  const lost = sizes.reduce((sum, { replicaSet, replicas }) => sum + Math.max(0, availableOf(replicaSet) - replicas), 0)
  assert(lost === 0 || all.reduce((sum, one) => sum + availableOf(one), 0) - lost >= minAvailable, 'a rollout stays within maxUnavailable')
  assert(
    sizes.every(({ replicaSet, replicas }) => replicas >= 0 && replicas <= replicasOf(replicaSet)),
    'old ReplicaSets only shrink',
  )
  return sizes.filter(({ replicaSet, replicas }) => replicas !== replicasOf(replicaSet))
}

/**
 * Returns new sizes after a replica change during a rollout. Each active ReplicaSet changes in proportion to its size. The rounding
 * remainder goes to the largest; ties go to the newer when scaling up and to the older when scaling down.
 */
export function scaleProportionally(deployment: Deployment, active: readonly ReplicaSet[]): { replicaSet: ReplicaSet; replicas: number }[] {
  const desired = replicasOf(deployment)
  const toAdd = (desired > 0 ? desired + maxSurgeOf(deployment) : 0) - totalReplicas(active)
  const sorted = [...active].sort((a, b) => replicasOf(b) - replicasOf(a) || (toAdd > 0 ? compareCreation(b, a) : compareCreation(a, b)))
  let added = 0
  const sizes = sorted.map((replicaSet) => {
    const share = toAdd === 0 ? 0 : proportionOf(deployment, replicaSet, toAdd, added)
    added += share
    return { replicaSet, replicas: replicasOf(replicaSet) + share }
  })
  const [first] = sizes
  if (first && toAdd !== 0) first.replicas = Math.max(0, first.replicas + toAdd - added)
  return sizes
}

function proportionOf(deployment: Deployment, replicaSet: ReplicaSet, toAdd: number, added: number): number {
  const size = replicasOf(replicaSet)
  if (size === 0 || toAdd === added) return 0
  const share = fractionOf(deployment, replicaSet)
  return toAdd > 0 ? Math.min(share, toAdd - added) : Math.max(share, toAdd - added)
}

function fractionOf(deployment: Deployment, replicaSet: ReplicaSet): number {
  const size = replicasOf(replicaSet)
  if (replicasOf(deployment) === 0) return -size
  const before = Number(replicaSet.metadata.annotations?.[maxReplicasAnnotation]) || (deployment.status?.replicas ?? 0)
  if (before === 0) return 0
  const exact = (size * (replicasOf(deployment) + maxSurgeOf(deployment))) / before
  return Math.floor(exact + 0.5) - size
}

/** Orders by creation time, then by name. */
export function compareCreation(a: ReplicaSet, b: ReplicaSet): number {
  const left = a.metadata.creationTimestamp ?? ''
  const right = b.metadata.creationTimestamp ?? ''
  if (left !== right) return left < right ? -1 : 1
  return a.metadata.name < b.metadata.name ? -1 : a.metadata.name > b.metadata.name ? 1 : 0
}
