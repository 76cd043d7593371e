/**
 * Computes a Pod's effective requests or limits (PodRequests and PodLimits in k8s.io/component-helpers/resource). This is the larger of the
 * sum of its long-running containers, and its largest init container plus the sidecars started before it. Pod-level resources override
 * that, and the overhead is added.
 */
import { Quantity } from '../meta/quantity.js'
import type { Container, PodSpec, PodStatus } from '../types/core-v1.js'

export type Amounts = Map<string, Quantity>

/** With `status`, a container that is being resized counts with the larger of what it has and what it is to get. */
export function podAmounts(spec: PodSpec, list: 'requests' | 'limits', status?: PodStatus): Amounts {
  const total: Amounts = new Map()
  for (const container of spec.containers ?? []) add(total, heldBy(container, list, status))
  const sidecars: Amounts = new Map()
  const initial: Amounts = new Map()
  for (const container of spec.initContainers ?? []) {
    const own = heldBy(container, list, container.restartPolicy === 'Always' ? status : undefined)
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

function heldBy(container: Container, list: 'requests' | 'limits', status: PodStatus = {}): Amounts {
  const { containerStatuses = [], initContainerStatuses = [], conditions = [] } = status
  const actual = [...containerStatuses, ...initContainerStatuses].find(({ name }) => name === container.name)
  if (!actual?.resources) return amountsOf(container, list)
  const isInfeasible = conditions.some(({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible')
  const held: Amounts = isInfeasible ? new Map() : amountsOf(container, list)
  raiseTo(held, amountsOf(actual, list))
  raiseTo(held, amountsOf({ resources: { requests: actual.allocatedResources ?? {} } }, list))
  return held
}

/** Returns one container's requests or limits. */
export function amountsOf({ resources }: Pick<Container, 'resources'>, list: 'requests' | 'limits'): Amounts {
  return new Map(Object.entries(resources?.[list] ?? {}).map(([name, amount]) => [name, Quantity.parse(amount)]))
}

/** Adds `more` to `total`, in place. */
export function add(total: Amounts, more: ReadonlyMap<string, Quantity>): void {
  for (const [name, amount] of more) total.set(name, (total.get(name) ?? Quantity.zero).add(amount))
}

function raiseTo(total: Amounts, least: Amounts): void {
  for (const [name, amount] of least) if ((total.get(name) ?? Quantity.zero).cmp(amount) < 0) total.set(name, amount)
}
