/** Device binding conditions (KEP-5007), with which a driver reports that a device is ready before its pod is bound. */

import { parseTime } from '../../api/meta/time.js'
import type { DeviceRequestAllocationResult, ResourceClaim } from '../../api/types/resource-v1.js'

/** How long to wait for a device's binding conditions (bindingTimeout). */
export const bindingTimeoutMs = 600_000

const resultsOf = ({ status }: ResourceClaim): readonly DeviceRequestAllocationResult[] => status?.allocation?.devices?.results ?? []

/** Reports whether any of the claim's devices has binding conditions. */
export const hasBindingConditions = (claim: ResourceClaim): boolean =>
  resultsOf(claim).some(({ bindingConditions }) => bindingConditions?.length)

/** Returns whether all binding conditions are true, or the failure if a binding failure condition is true. */
export function readinessOf(claim: ResourceClaim): boolean | { readonly failure: string } {
  if (!claim.status?.allocation) return false
  for (const { driver, pool, device, bindingConditions = [], bindingFailureConditions = [] } of resultsOf(claim)) {
    if (bindingConditions.length === 0) continue
    const deviceStatus = claim.status?.devices?.find((one) => one.driver === driver && one.pool === pool && one.device === device)
    const isTrue = (type: string) => deviceStatus?.conditions?.find((condition) => condition.type === type && condition.status === 'True')
    for (const type of bindingFailureConditions) {
      const { reason, message } = isTrue(type) ?? {}
      if (reason === undefined) continue
      return { failure: `device binding failed: claim=${claim.metadata.name}, reason=${reason}, message=${JSON.stringify(message ?? '')}` }
    }
    if (!bindingConditions.every(isTrue)) return false
  }
  return true
}

/**
 * Reports whether the claim has binding conditions and was allocated more than `timeoutMs` ago. `now` is in milliseconds since the epoch.
 */
export function isOverdue(claim: ResourceClaim, now: number, timeoutMs = bindingTimeoutMs): boolean {
  const since = parseTime(claim.status?.allocation?.allocationTimestamp)
  return since !== undefined && hasBindingConditions(claim) && since + timeoutMs < now
}
