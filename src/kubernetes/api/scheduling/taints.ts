/**
 * Taint and toleration helpers for the NodeUnschedulable, TaintToleration and PodTopologySpread plugins
 * (k8s.io/component-helpers/scheduling/corev1/helpers.go).
 */

import { tolerationOf } from '../meta/tolerations.js'
import type { Taint, Toleration } from '../types/core-v1.js'

/** The taint of a cordoned node. */
export const unschedulableTaint: Taint = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }

/** Returns the first NoSchedule or NoExecute taint that is not tolerated. */
export function untoleratedTaint(taints: readonly Taint[] | undefined, tolerations: readonly Toleration[] | undefined): Taint | undefined {
  return (taints ?? []).find(
    (taint) => (taint.effect === 'NoSchedule' || taint.effect === 'NoExecute') && !tolerationOf(tolerations, taint),
  )
}
