/**
 * Computes a Pod's effective requests or limits (PodRequests and PodLimits in k8s.io/component-helpers/resource). This is the larger of the
 * sum of its long-running containers, and its largest init container plus the sidecars started before it. Pod-level resources override
 * that, and the overhead is added.
 */
import { Quantity } from '../meta/quantity.js'
import type { Container, PodSpec } from '../types/core-v1.js'

export type Amounts = Map<string, Quantity>

export function podAmounts(spec: PodSpec, list: 'requests' | 'limits'): Amounts {
  const total: Amounts = new Map()
  for (const container of spec.containers ?? []) add(total, amountsOf(container, list))
  const sidecars: Amounts = new Map()
  const initial: Amounts = new Map()
  for (const container of spec.initContainers ?? []) {
    const own = amountsOf(container, list)
    if (container.restartPolicy === 'Always') {
      add(total, own)
      add(sidecars, own)
      raiseTo(initial, sidecars)
    } else {
      const together = new Map(sidecars)
      add(together, own)
      raiseTo(initial, together)
    }
  }
  raiseTo(total, initial)
  for (const [name, amount] of Object.entries(spec.resources?.[list] ?? {})) total.set(name, Quantity.parse(amount))
  for (const [name, amount] of Object.entries(spec.overhead ?? {}))
    if (list === 'requests' || total.has(name)) total.set(name, (total.get(name) ?? Quantity.zero).add(Quantity.parse(amount)))
  return total
}

/** Returns one container's requests or limits. */
export function amountsOf({ resources }: Container, list: 'requests' | 'limits'): Amounts {
  return new Map(Object.entries(resources?.[list] ?? {}).map(([name, amount]) => [name, Quantity.parse(amount)]))
}

/** Adds `more` to `total`, in place. */
export function add(total: Amounts, more: ReadonlyMap<string, Quantity>): void {
  for (const [name, amount] of more) total.set(name, (total.get(name) ?? Quantity.zero).add(amount))
}

function raiseTo(total: Amounts, least: Amounts): void {
  for (const [name, amount] of least) if ((total.get(name) ?? Quantity.zero).cmp(amount) < 0) total.set(name, amount)
}
