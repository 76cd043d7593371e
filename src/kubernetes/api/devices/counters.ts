/** The shared counters of partitionable devices, which are parts of the same hardware. */
import { Quantity } from '../meta/quantity.js'
import type { Device } from '../types/resource-v1.js'
import { type DevicesInUse, deviceKey } from './in-use.js'
import type { Pool } from './pools.js'

export interface Counters {
  /** Consumes the device's counters. Returns false and consumes nothing if not enough is left. */
  take(device: Device): boolean
  giveBack(device: Device): void
}

/** Returns a pool's counters, less what the allocated devices consume. */
export function countersOf({ counterSets, slices, others }: Pool, { whole, shared }: DevicesInUse): Counters {
  const left = new Map<string, Quantity>()
  const add = ({ consumesCounters = [] }: Device, sign: 1 | -1): void => {
    for (const { counterSet, counters } of consumesCounters)
      for (const [name, { value }] of Object.entries(counters)) {
        const key = `${counterSet}/${name}`
        const amount = Quantity.parse(value)
        left.set(key, (left.get(key) ?? Quantity.zero).add(sign > 0 ? amount : amount.neg()))
      }
  }
  for (const { name: set, counters } of counterSets.values())
    for (const [name, { value }] of Object.entries(counters)) left.set(`${set}/${name}`, Quantity.parse(value))
  for (const { spec } of [...slices, ...others])
    for (const device of spec.devices ?? []) {
      const key = deviceKey({ driver: spec.driver, pool: spec.pool.name, device: device.name })
      if (whole.has(key) || shared.has(key)) add(device, -1)
    }
  return {
    take(device) {
      add(device, -1)
      if ([...left.values()].every((amount) => amount.sign() >= 0)) return true
      add(device, 1)
      return false
    },
    giveBack: (device) => add(device, 1),
  }
}
