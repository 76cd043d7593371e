/** Pure functions that decide whether and when NoExecute taints evict a pod (pkg/controller/tainteviction). */

import { maxOf, minOf } from '../../../base/lists.js'
import { parseTime } from '../../api/meta/time.js'
import { tolerationOf } from '../../api/meta/tolerations.js'
import type { Pod, Taint } from '../../api/types/core-v1.js'
import { podCondition } from '../framework/pods.js'

export const disruption = { reason: 'DeletionByTaintManager', message: 'Taint manager: deleting due to NoExecute taint' }

/**
 * Returns the eviction time in milliseconds since the epoch, which may be in the past, or undefined if the pod can stay. tolerationSeconds
 * counts from when the last taint was added, or from the pod's creation or scheduling if that is later, so a controller restart does not
 * reset it. `firstSeen` supplies the time for taints without timeAdded, such as those that kubectl adds.
 */
export function evictionTime(pod: Pod, taints: readonly Taint[], firstSeen: (taint: Taint) => number = () => 0): number | undefined {
  const noExecute = taints.filter(({ effect }) => effect === 'NoExecute')
  if (noExecute.length === 0) return undefined
  const tolerations = pod.spec?.tolerations ?? []
  // Only the first toleration that matches a taint counts.
  const used = noExecute.map((taint) => tolerationOf(tolerations, taint))
  if (used.includes(undefined)) return 0
  const seconds = used.flatMap((one) => (one?.tolerationSeconds === undefined ? [] : [Number(one.tolerationSeconds)]))
  if (seconds.length === 0) return undefined
  const since = Math.max(
    parseTime(pod.metadata.creationTimestamp) ?? 0,
    parseTime(podCondition(pod, 'PodScheduled')?.lastTransitionTime) ?? 0,
    maxOf(noExecute.map((taint) => parseTime(taint.timeAdded) ?? firstSeen(taint))),
  )
  return since + Math.max(0, minOf(seconds)) * 1000
}

/** The taint that would evict the pod first if it were the only one. */
export function evictingTaint(pod: Pod, taints: readonly Taint[], firstSeen: (taint: Taint) => number): Taint | undefined {
  const times = taints.map((taint) => evictionTime(pod, [taint], firstSeen) ?? Number.POSITIVE_INFINITY)
  return taints[times.indexOf(minOf(times))]
}

export interface Eviction {
  readonly uid: string | undefined
  readonly at: number
  /** The NoExecute taints and the tolerations, as JSON. */
  readonly cause: string
  readonly isDone: boolean
}

/**
 * `due` is from evictionTime(). As upstream, a pending eviction keeps its time while the pod tolerates the taints, even if one taint replaces
 * another. A terminating pod is evicted too, once for each cause, so that it gets this controller's DisruptionTarget condition.
 */
export function planEviction(pod: Pod, taints: readonly Taint[], due: number, earlier: Eviction | undefined): Eviction {
  const { uid, deletionTimestamp } = pod.metadata
  const known = earlier?.uid === uid ? earlier : undefined
  const cause = JSON.stringify([taints.filter(({ effect }) => effect === 'NoExecute'), pod.spec?.tolerations])
  // After a restart of the controller, only the condition shows that the pod was evicted.
  const wasEvicted = known ? known.isDone && known.cause === cause : podCondition(pod, 'DisruptionTarget')?.reason === disruption.reason
  const at = known && !known.isDone && known.at > 0 && due > 0 ? known.at : due
  return { uid, at, cause, isDone: deletionTimestamp !== undefined && wasEvicted }
}
