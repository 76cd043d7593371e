/** Devices that must be made ready before their pod may come: their drivers tell by conditions (KEP-5007). */
import type { DeviceRequestAllocationResult, ResourceClaim } from '../../api/types/resource-v1.js'
import { parseTime } from '../../client/time.js'

/** Milliseconds after which a device that is not ready is given up (bindingTimeout). */
export const bindingTimeoutMs = 600_000

const resultsOf = ({ status }: ResourceClaim): readonly DeviceRequestAllocationResult[] => status?.allocation?.devices?.results ?? []

/** Whether any of the claim's devices is one to wait for. */
export const mustBeReady = (claim: ResourceClaim): boolean => resultsOf(claim).some(({ bindingConditions }) => bindingConditions?.length)

/** Whether all the claim's devices are ready, or why one never will be. */
export function readinessOf(claim: ResourceClaim): boolean | { readonly failure: string } {
  if (!claim.status?.allocation) return false
  for (const { driver, pool, device, bindingConditions = [], bindingFailureConditions = [] } of resultsOf(claim)) {
    if (bindingConditions.length === 0) continue
    const told = claim.status?.devices?.find((one) => one.driver === driver && one.pool === pool && one.device === device)
    const isTrue = (type: string) => told?.conditions?.find((condition) => condition.type === type && condition.status === 'True')
    for (const type of bindingFailureConditions) {
      const { reason, message } = isTrue(type) ?? {}
      if (reason === undefined) continue
      return { failure: `device binding failed: claim=${claim.metadata.name}, reason=${reason}, message=${JSON.stringify(message ?? '')}` }
    }
    if (!bindingConditions.every(isTrue)) return false
  }
  return true
}

/** Whether the claim has had its devices for so long that they should be ready. `now`: milliseconds since the epoch. */
export function isOverdue(claim: ResourceClaim, now: number, timeoutMs = bindingTimeoutMs): boolean {
  const since = parseTime(claim.status?.allocation?.allocationTimestamp)
  return since !== undefined && mustBeReady(claim) && since + timeoutMs < now
}
