/** A pure function that decides whether and when NoExecute taints evict a pod (pkg/controller/tainteviction). */

import { tolerates } from '../../api/meta/tolerations.js'
import type { Pod, Taint } from '../../api/types/core-v1.js'
import { parseTime } from '../../client/time.js'
import { podCondition } from '../framework/pods.js'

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
  const used = noExecute.map((taint) => tolerations.find((toleration) => tolerates(toleration, taint)))
  if (used.includes(undefined)) return 0
  const seconds = used.flatMap((one) => (one?.tolerationSeconds === undefined ? [] : [Number(one.tolerationSeconds)]))
  if (seconds.length === 0) return undefined
  const since = Math.max(
    parseTime(pod.metadata.creationTimestamp) ?? 0,
    parseTime(podCondition(pod, 'PodScheduled')?.lastTransitionTime) ?? 0,
    ...noExecute.map((taint) => parseTime(taint.timeAdded) ?? firstSeen(taint)),
  )
  return since + Math.max(0, Math.min(...seconds)) * 1000
}

/** The taint that would evict the pod first if it were the only one. */
export function evictingTaint(pod: Pod, taints: readonly Taint[], firstSeen: (taint: Taint) => number): Taint | undefined {
  const times = taints.map((taint) => evictionTime(pod, [taint], firstSeen) ?? Number.POSITIVE_INFINITY)
  return taints[times.indexOf(Math.min(...times))]
}
