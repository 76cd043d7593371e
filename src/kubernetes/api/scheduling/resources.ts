/**
 * Resource amounts as numbers, and the computation of a pod's requests (k8s.io/component-helpers/resource/helpers.go, framework/types.go).
 * CPU is in millicores, and everything else is in whole units such as bytes or devices.
 */

import { Quantity } from '../meta/quantity.js'
import { type Arithmetic, podTotal } from '../pods/resource-total.js'
import type { Pod } from '../types/core-v1.js'

/** Amounts by resource name. A missing entry is zero. */
export type Resources = ReadonlyMap<string, number>

/** The default requests for scoring, so that a node full of pods without requests does not look empty. */
const nonZeroDefaults = { cpu: '100m', memory: '200Mi' }
/** The size of the cache of parsed quantities. A cluster uses few distinct ones. */
const cacheSizeMax = 4096
const parsed = new Map<string, Quantity | undefined>()

/** Parses a quantity into the unit of the resource `name`, rounding up. Returns 0 if it is invalid. */
export function amountOf(name: string, text: string): number {
  let quantity = parsed.get(text)
  if (quantity === undefined && !parsed.has(text)) {
    quantity = Quantity.tryParse(text)
    if (parsed.size >= cacheSizeMax) parsed.clear()
    parsed.set(text, quantity)
  }
  if (!quantity) return 0
  return Number(name === 'cpu' ? quantity.milliValue() : quantity.value())
}

/** Converts a ResourceList to numbers. */
export function resourcesOf(list: Readonly<Record<string, string>> | undefined): Map<string, number> {
  const result = new Map<string, number>()
  for (const [name, text] of Object.entries(list ?? {})) result.set(name, amountOf(name, text))
  return result
}

export function addResources(to: Map<string, number>, more: Resources, factor = 1): void {
  for (const [name, amount] of more) to.set(name, (to.get(name) ?? 0) + factor * amount)
}

const numbers: Arithmetic<number> = { parse: amountOf, add: (a, b) => a + b, isLess: (a, b) => a < b }

/** Returns a pod's effective requests, including resizes in progress. With `nonZero`, missing CPU and memory requests get defaults. */
export function podRequests({ spec = { containers: [] }, status }: Pod, { nonZero = false } = {}): Map<string, number> {
  const defaultsOf = nonZero ? () => nonZeroDefaults : undefined
  return podTotal(spec, { list: 'requests', arithmetic: numbers, resizes: { of: 'all', status }, defaultsOf })
}
