/** Computes a pod's effective requests or limits (PodRequests and PodLimits in k8s.io/component-helpers/resource). */

import { findNamed } from '../../../base/memo.js'
import { Quantity } from '../meta/quantity.js'
import type { Container, ContainerStatus, PodSpec, PodStatus } from '../types/core-v1.js'

type ResourceList = Readonly<Record<string, string>>

/** The representation of amounts. Quantities are exact, and numbers are faster. */
export interface Arithmetic<T> {
  parse(name: string, text: string): T
  add(a: T, b: T): T
  isLess(a: T, b: T): boolean
}

export const quantities: Arithmetic<Quantity> = {
  parse: (_name, text) => Quantity.parse(text),
  add: (a, b) => a.add(b),
  isLess: (a, b) => a.cmp(b) < 0,
}

interface TotalOptions<T> {
  readonly list: 'requests' | 'limits'
  readonly arithmetic: Arithmetic<T>
  /**
   * How a resize in progress is counted: as the largest of the desired, allocated and actual amounts, leaving out the desired amount if it
   * is infeasible. 'running' applies this to the containers and sidecars that report their actual resources, and 'all' to every container
   * and to the pod-level resources. Default: only the spec counts.
   */
  readonly resizes?: { readonly of: 'running' | 'all'; readonly status: PodStatus | undefined }
  /** Returns default amounts for the resources that a container does not specify. */
  readonly defaultsOf?: ((container: Container) => ResourceList | undefined) | undefined
}

/**
 * The sum of the containers and sidecars, or the peak during initialization if that is higher. An init container runs beside the sidecars
 * that precede it. Pod-level resources replace the result. The overhead is added to all requests, and to the limits that are set.
 */
export function podTotal<T>(spec: PodSpec, options: TotalOptions<T>): Map<string, T> {
  const { list, arithmetic, resizes, defaultsOf } = options
  const { add } = arithmetic
  const larger = (a: T, b: T): T => (arithmetic.isLess(a, b) ? b : a)
  const parse = (given: ResourceList = {}): Map<string, T> =>
    new Map(Object.entries(given).map(([name, text]) => [name, arithmetic.parse(name, text)]))
  const status = resizes?.status ?? {}
  const statuses = [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])]
  const isInfeasible = status.conditions?.some(({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible')
  const resized = (desired: ResourceList | undefined, actual: Allocation | undefined): Map<string, T> => {
    const isReported = resizes?.of === 'all' ? actual?.resources?.[list] || actual?.allocatedResources : actual?.resources
    if (!isReported) return parse(desired)
    const held = merge(parse(isInfeasible ? {} : desired), parse(actual?.resources?.[list]), larger)
    return list === 'requests' ? merge(held, parse(actual?.allocatedResources), larger) : held
  }
  const amountsOf = (container: Container, mayResize: boolean): Map<string, T> => {
    const own = resized(container.resources?.[list], mayResize ? findNamed(statuses, container.name) : undefined)
    return defaultsOf ? merge(own, parse(defaultsOf(container)), (set) => set) : own
  }

  const total = new Map<string, T>()
  for (const container of spec.containers ?? []) merge(total, amountsOf(container, true), add)
  const sidecars = new Map<string, T>()
  const peak = new Map<string, T>()
  for (const container of spec.initContainers ?? []) {
    const isSidecar = container.restartPolicy === 'Always'
    const own = amountsOf(container, isSidecar || resizes?.of === 'all')
    if (isSidecar) merge(total, own, add)
    // Only this container's resources can reach a new peak.
    const running = [...own].map(([name, amount]) => [name, sidecars.has(name) ? add(sidecars.get(name) as T, amount) : amount] as const)
    if (isSidecar) merge(sidecars, own, add)
    merge(peak, running, larger)
  }
  merge(total, peak, larger)

  const ofPod = spec.resources?.[list] ?? {}
  const heldByPod = resized(ofPod, resizes?.of === 'all' && status.resources ? status : undefined)
  for (const [name, text] of Object.entries(ofPod))
    if (isPodLevel(name)) total.set(name, heldByPod.get(name) ?? arithmetic.parse(name, text))
  const overhead = [...parse(spec.overhead)].filter(([name]) => list === 'requests' || total.has(name))
  return merge(total, overhead, add)
}

type Allocation = Pick<ContainerStatus, 'resources' | 'allocatedResources'>

/** Changes `into` in place, and returns it. */
function merge<T>(into: Map<string, T>, more: Iterable<readonly [string, T]>, combine: (a: T, b: T) => T): Map<string, T> {
  for (const [name, amount] of more) {
    const present = into.get(name)
    into.set(name, present === undefined ? amount : combine(present, amount))
  }
  return into
}

const isPodLevel = (name: string): boolean => name === 'cpu' || name === 'memory' || name.startsWith('hugepages-')
