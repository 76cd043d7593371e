/** Whether and when NoExecute taints drive a pod from its node (pkg/controller/tainteviction), pure. */

import type { Pod, Taint } from '../../api/types/core-v1.js'
import { parseTime } from '../../client/time.js'
import { podCondition } from '../framework/pods.js'
import { tolerates } from '../framework/taints.js'

/**
 * Milliseconds since the epoch at which the pod has to go: now or earlier, later, or undefined: it may stay. The time a
 * pod may stay runs from when the last taint was put on, or from the pod's own beginning if that is later, so that a
 * controller that starts anew goes on counting and does not begin again. `firstSeen` says when that was for taints that do not
 * tell: kubectl's do not.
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
