/** Exact resource amounts, as quotas and limit ranges count them. */

import { Quantity } from '../meta/quantity.js'
import { podTotal, quantities } from '../pods/resource-total.js'
import type { Container, PodSpec, PodStatus } from '../types/core-v1.js'

export type Amounts = Map<string, Quantity>

/** With `status`, a container that is being resized counts with the larger of what it has and what it is to get. */
export function podAmounts(spec: PodSpec, list: 'requests' | 'limits', status?: PodStatus): Amounts {
  return podTotal(spec, { list, arithmetic: quantities, resizes: { of: 'running', status } })
}

/** Returns one container's requests or limits. */
export function amountsOf({ resources }: Pick<Container, 'resources'>, list: 'requests' | 'limits'): Amounts {
  return new Map(Object.entries(resources?.[list] ?? {}).map(([name, amount]) => [name, Quantity.parse(amount)]))
}

/** Adds `more` to `total`, in place. */
export function add(total: Amounts, more: ReadonlyMap<string, Quantity>): void {
  for (const [name, amount] of more) total.set(name, (total.get(name) ?? Quantity.zero).add(amount))
}
