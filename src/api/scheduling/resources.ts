/**
 * Resource amounts as numbers, and the computation of a pod's requests (k8s.io/component-helpers/resource/helpers.go, framework/types.go).
 * CPU is in millicores, and everything else is in whole units such as bytes or devices.
 */
import { Quantity } from '../meta/quantity.js'
import type { Container, ContainerStatus, Pod, PodSpec } from '../types/core-v1.js'

/** Amounts by resource name. A missing entry is zero. */
export type Resources = ReadonlyMap<string, number>

/** The default requests for scoring, so that a node full of pods without requests does not look empty. */
const nonZeroDefaults: Resources = new Map([
  ['cpu', 100],
  ['memory', 200 * 1024 * 1024],
])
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

function raiseTo(to: Map<string, number>, other: Resources): void {
  for (const [name, amount] of other) if (amount > (to.get(name) ?? 0)) to.set(name, amount)
}

/**
 * Returns a pod's effective requests: the sum of its containers and sidecars, or the peak during initialization if that is higher. A
 * sidecar counts from its position in the init sequence. Pod-level requests replace the result, and overhead is added. With `nonZero`,
 * missing CPU and memory requests count as 100m and 200Mi.
 */
export function podRequests(pod: Pod, { nonZero = false } = {}): Map<string, number> {
  const spec: PodSpec = pod.spec ?? { containers: [] }
  const status = pod.status ?? {}
  const statuses = new Map([...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])].map((one) => [one.name, one]))
  const infeasible = (status.conditions ?? []).some(({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible')
  const requestsOf = (container: Container) => {
    const requests = containerRequests(container, statuses.get(container.name), infeasible)
    if (nonZero) for (const [name, amount] of nonZeroDefaults) if (!requests.has(name)) requests.set(name, amount)
    return requests
  }
  const total = new Map<string, number>()
  for (const container of spec.containers) addResources(total, requestsOf(container))
  const sidecars = new Map<string, number>()
  const initialization = new Map<string, number>()
  for (const container of spec.initContainers ?? []) {
    const step = requestsOf(container)
    if (container.restartPolicy === 'Always') {
      addResources(total, step)
      addResources(sidecars, step)
      raiseTo(initialization, sidecars)
    } else {
      addResources(step, sidecars)
      raiseTo(initialization, step)
    }
  }
  raiseTo(total, initialization)
  for (const [name, text] of Object.entries(spec.resources?.requests ?? {})) if (isPodLevel(name)) total.set(name, amountOf(name, text))
  if (spec.resources?.requests && status.resources)
    for (const [name, amount] of containerRequests(spec, status, infeasible))
      if (isPodLevel(name) && name in spec.resources.requests) total.set(name, amount)
  addResources(total, resourcesOf(spec.overhead))
  return total
}

/**
 * During a resize, a container counts as the maximum of its desired, allocated and actual requests. An infeasible desired value is ignored.
 */
function containerRequests(
  container: Pick<Container, 'resources'>,
  status: Pick<ContainerStatus, 'resources' | 'allocatedResources'> | undefined,
  infeasible: boolean,
): Map<string, number> {
  const wanted = resourcesOf(container.resources?.requests)
  if (!status?.resources?.requests && !status?.allocatedResources) return wanted
  const given = resourcesOf(status.resources?.requests)
  raiseTo(given, resourcesOf(status.allocatedResources))
  if (!infeasible) raiseTo(given, wanted)
  return given
}

function isPodLevel(name: string): boolean {
  return name === 'cpu' || name === 'memory' || name.startsWith('hugepages-')
}
