/** What the allocator does with devices and requests that use a feature whose gate is off in the scheduler, as upstream's does. */
import { type Gates, isGateOn } from '../../api/gates/history.js'
import type { Device, ResourceClaim, ResourceSlice } from '../../api/types/resource-v1.js'

export const usesBindingConditions = (gates: Gates): boolean =>
  isGateOn('DRADeviceBindingConditions', gates) && isGateOn('DRAResourceClaimDeviceStatus', gates)

/** Leaves out the devices that cannot be allocated without a feature, and the fields that are ignored without one. */
export function usableSlices(slices: readonly ResourceSlice[], gates: Gates): readonly ResourceSlice[] {
  const hasTaints = isGateOn('DRADeviceTaints', gates)
  const hasShares = isGateOn('DRAConsumableCapacity', gates)
  const hasPartitions = isGateOn('DRAPartitionableDevices', gates)
  const hasBinding = usesBindingConditions(gates)
  if (hasTaints && hasShares && hasPartitions && hasBinding) return slices
  const isUsable = ({ consumesCounters, bindingConditions }: Device): boolean =>
    (hasPartitions || !consumesCounters?.length) && (hasBinding || !bindingConditions?.length)
  const visible = ({ taints, allowMultipleAllocations, ...device }: Device): Device => ({
    ...device,
    ...(hasTaints ? { taints } : {}),
    ...(hasShares ? { allowMultipleAllocations } : {}),
  })
  return slices
    .filter(({ spec }) => hasPartitions || (spec.perDeviceNodeSelection === undefined && !spec.sharedCounters?.length))
    .map((slice) => ({ ...slice, spec: { ...slice.spec, devices: slice.spec.devices?.filter(isUsable).map(visible) } }))
}

/** Returns why the claim cannot be allocated, or undefined if it needs no feature that is off. */
export function gatedRequest({ metadata, spec }: ResourceClaim, gates: Gates): string | undefined {
  for (const { name, exactly, firstAvailable = [] } of spec.devices?.requests ?? []) {
    const request = `claim ${metadata.namespace}/${metadata.name}, request ${name}`
    if (firstAvailable.length > 0 && !isGateOn('DRAPrioritizedList', gates))
      return `${request}: has subrequests, but the DRAPrioritizedList feature is disabled`
    if ([exactly, ...firstAvailable].some((one) => one?.capacity) && !isGateOn('DRAConsumableCapacity', gates))
      return `${request}: has capacity requests, but the DRAConsumableCapacity feature is disabled`
    if (exactly?.adminAccess && !isGateOn('DRAAdminAccess', gates))
      return `${request}: admin access is requested, but the feature is disabled`
  }
  return undefined
}
