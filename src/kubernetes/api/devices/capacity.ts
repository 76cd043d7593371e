/**
 * Consumable capacity of shared devices: how much a request consumes, and whether that much is left (the structured allocator's
 * consumable_capacity.go).
 */
import { getOwn } from '../../../base/records.js'
import { Quantity } from '../meta/quantity.js'
import type { CapacityRequestPolicy, CapacityRequirements, Device, DeviceCapacity } from '../types/resource-v1.js'
import type { Consumed } from './in-use.js'

/** Returns what a share consumes. A capacity that is not requested consumes its policy's default, or all of it if there is no default. */
export function consumedBy({ requests = {} }: CapacityRequirements = {}, { capacity = {} }: Device): Consumed {
  const amounts = new Map(Object.entries(requests))
  return new Map(Object.entries(capacity).map(([name, one]) => [name, amountOf(amounts.get(name), one)]))
}

/** Reports whether the device has every requested capacity, with enough left after `taken`. */
export function hasRoom(wanted: CapacityRequirements | undefined, device: Device, taken: Consumed): boolean {
  const { capacity = {} } = device
  if (Object.keys(wanted?.requests ?? {}).some((name) => !Object.hasOwn(capacity, name))) return false
  for (const [name, amount] of consumedBy(wanted, device)) {
    const { value = '0', requestPolicy } = getOwn(capacity, name) ?? {}
    if (!isAllowed(amount, requestPolicy)) return false
    if (amount.add(taken.get(name) ?? Quantity.zero).cmp(Quantity.parse(value)) > 0) return false
  }
  return true
}

/** Rounds a requested amount up to the next value that the request policy allows. */
function amountOf(requested: string | undefined, { value, requestPolicy: policy }: DeviceCapacity): Quantity {
  if (requested === undefined) return Quantity.parse(policy?.default ?? value)
  const amount = Quantity.parse(requested)
  const { validRange: range, validValues: values } = policy ?? {}
  if (range?.min !== undefined) {
    const min = Quantity.parse(range.min)
    if (amount.cmp(min) < 0) return min
    if (range.step === undefined) return amount
    const from = min.value()
    const step = Quantity.parse(range.step).value()
    const steps = (amount.value() - from + step - 1n) / step
    return Quantity.of(from + steps * step, 'BinarySI')
  }
  return values?.map((one) => Quantity.parse(one)).find((one) => amount.cmp(one) <= 0) ?? amount
}

function isAllowed(
  amount: Quantity,
  { default: defaultValue, validRange: range, validValues: values = [] }: CapacityRequestPolicy = {},
): boolean {
  if (defaultValue !== undefined && amount.equals(Quantity.parse(defaultValue))) return true
  if (!range) return values.length === 0 || values.some((one) => amount.equals(Quantity.parse(one)))
  if (range.max !== undefined && amount.cmp(Quantity.parse(range.max)) > 0) return false
  if (range.step === undefined) return true
  return (amount.value() - Quantity.parse(range.min ?? '0').value()) % Quantity.parse(range.step).value() === 0n
}
