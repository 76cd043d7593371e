/**
 * Applies DeviceTaintRules, with which administrators taint devices independently of the driver (k8s.io/dynamic-resource-allocation's
 * resourceslice/tracker).
 */
import type { DeviceRequestAllocationResult, ResourceSlice } from '../types/resource-v1.js'
import type { DeviceTaintRule } from '../types/resource-v1alpha3.js'

/** Reports whether the rule selects the device. As the API specifies, a rule without a selector matches no device. */
export function isRuleFor({ spec }: DeviceTaintRule, id: Pick<DeviceRequestAllocationResult, 'driver' | 'pool' | 'device'>): boolean {
  const { deviceSelector: selector } = spec
  return selector !== undefined && (['driver', 'pool', 'device'] as const).every((name) => (selector[name] ?? id[name]) === id[name])
}

/** Returns the slices with the rules' taints added to the matching devices. */
export function withTaintRules(slices: readonly ResourceSlice[], rules: readonly DeviceTaintRule[]): readonly ResourceSlice[] {
  if (rules.length === 0) return slices
  return slices.map((slice) => {
    const { driver, pool, devices = [] } = slice.spec
    const tainted = devices.map((device) => {
      const taints = rules.flatMap((rule) => (isRuleFor(rule, { driver, pool: pool.name, device: device.name }) ? [rule.spec.taint] : []))
      return taints.length > 0 ? { ...device, taints: [...(device.taints ?? []), ...taints] } : device
    })
    return { ...slice, spec: { ...slice.spec, devices: tainted } }
  })
}
