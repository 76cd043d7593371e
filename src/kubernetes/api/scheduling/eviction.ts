/** Which pods a drain evicts, and which evictions a PodDisruptionBudget has no say in. */

import { controllerOf } from '../meta/owner-references.js'
import { isTerminalPhase } from '../pods/phase.js'
import type { Pod } from '../types/core-v1.js'
import type { PodDisruptionBudget } from '../types/policy-v1.js'

/** kubectl drain leaves running mirror pods and DaemonSet pods alone. */
export const belongsToNode = (pod: Pod): boolean =>
  pod.metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined || controllerOf(pod)?.kind === 'DaemonSet'

/** Evicting a finished, pending or terminating Pod is not a disruption (canIgnorePDB). */
export function ignoresBudgets({ metadata, status }: Pod): boolean {
  return isTerminalPhase(status?.phase) || status?.phase === 'Pending' || Boolean(metadata.deletionTimestamp)
}

/** Applies spec.unhealthyPodEvictionPolicy: an unready Pod can be evicted under AlwaysAllow, or while the budget is met. */
export function canEvictUnhealthy({ spec, status }: PodDisruptionBudget, pod: Pod): boolean {
  const ready = pod.status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True')
  if (ready) return false
  if (spec?.unhealthyPodEvictionPolicy === 'AlwaysAllow') return true
  return (status?.currentHealthy ?? 0) >= (status?.desiredHealthy ?? 0) && (status?.desiredHealthy ?? 0) > 0
}
