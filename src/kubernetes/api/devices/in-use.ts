/** Computes which devices are in use from the claims' allocations (scheduler's plugins/dynamicresources/allocateddevices.go). */
import { Quantity } from '../meta/quantity.js'
import type { DeviceRequestAllocationResult, ResourceClaim } from '../types/resource-v1.js'

/** Amounts by capacity name. */
export type Consumed = ReadonlyMap<string, Quantity>

export interface DevicesInUse {
  /** Keys of exclusively allocated devices. */
  readonly whole: ReadonlySet<string>
  /** Keys of devices that have allocated shares. */
  readonly shared: ReadonlySet<string>
  /** The capacity that all shares of a device consume, by device key. */
  readonly consumed: ReadonlyMap<string, Consumed>
}

/** Returns a device's cluster-wide key. It is unambiguous because only the pool name may contain slashes. */
export const deviceKey = ({ driver, pool, device }: Pick<DeviceRequestAllocationResult, 'driver' | 'pool' | 'device'>): string =>
  `${driver}/${pool}/${device}`

/** Returns the devices allocated to the claims. Admin access does not count as use. */
export function devicesInUse(claims: Iterable<ResourceClaim>): DevicesInUse {
  const whole = new Set<string>()
  const shared = new Set<string>()
  const consumed = new Map<string, Consumed>()
  for (const { status } of claims)
    for (const result of status?.allocation?.devices?.results ?? []) {
      if (result.adminAccess) continue
      const key = deviceKey(result)
      if (result.shareID === undefined) {
        whole.add(key)
        continue
      }
      shared.add(key)
      const amounts = Object.entries(result.consumedCapacity ?? {}).map(([name, amount]) => [name, Quantity.parse(amount)] as const)
      if (amounts.length > 0) consumed.set(key, sumConsumed([consumed.get(key), new Map(amounts)]))
    }
  return { whole, shared, consumed }
}

export function sumConsumed(parts: readonly (Consumed | undefined)[]): Consumed {
  const sum = new Map<string, Quantity>()
  for (const part of parts) for (const [name, amount] of part ?? []) sum.set(name, sum.get(name)?.add(amount) ?? amount)
  return sum
}
