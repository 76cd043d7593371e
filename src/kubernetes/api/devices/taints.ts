/** Matches device taints against tolerations (k8s.io/dynamic-resource-allocation's resourceclaim/devicetoleration.go). */
import type { DeviceTaint, DeviceToleration } from '../types/resource-v1.js'

/** An empty key or effect matches every taint. The default operator is Equal. */
export function toleratesDeviceTaint(toleration: DeviceToleration, taint: DeviceTaint): boolean {
  const { key, value = '', effect, operator = 'Equal' } = toleration
  if ((effect && effect !== taint.effect) || (key && key !== taint.key)) return false
  return operator === 'Exists' || (operator === 'Equal' && value === (taint.value ?? ''))
}

/** Reports whether a NoSchedule or NoExecute taint is not tolerated. Taints with other or unknown effects are ignored. */
export const hasUntoleratedTaint = (taints: readonly DeviceTaint[] = [], tolerations: readonly DeviceToleration[] = []): boolean =>
  taints.some(
    (taint) =>
      (taint.effect === 'NoSchedule' || taint.effect === 'NoExecute') && !tolerations.some((one) => toleratesDeviceTaint(one, taint)),
  )
