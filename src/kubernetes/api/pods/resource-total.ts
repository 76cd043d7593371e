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
  const { list, arithmetic, resizes } = options
  const total = containersTotal(spec, options)

  const podLevel = spec.resources?.[list] ?? {}
  const podAllocation = resizes?.of === 'all' && resizes.status?.resources ? resizes.status : undefined
  const heldByPod = heldAmounts(podLevel, podAllocation, options)
  for (const [name, text] of Object.entries(podLevel))
    if (isPodLevel(name)) total.set(name, heldByPod.get(name) ?? arithmetic.parse(name, text))

  const overhead = parseAmounts(spec.overhead, arithmetic)
  const countedOverhead = [...overhead].filter(([name]) => list === 'requests' || total.has(name))
  addTo(total, countedOverhead, arithmetic)
  return total
}

/** For each resource, the higher of what the running pod needs and what it needs at any moment of its initialization. */
function containersTotal<T>(spec: PodSpec, options: TotalOptions<T>): Map<string, T> {
  const { arithmetic, resizes, defaultsOf } = options
  const statuses = [...(resizes?.status?.containerStatuses ?? []), ...(resizes?.status?.initContainerStatuses ?? [])]
  const amountsOf = (container: Container, mayResize: boolean): Map<string, T> => {
    const allocation = mayResize ? findNamed(statuses, container.name) : undefined
    const amounts = heldAmounts(container.resources?.[options.list], allocation, options)
    if (!defaultsOf) return amounts
    for (const [name, amount] of parseAmounts(defaultsOf(container), arithmetic)) if (!amounts.has(name)) amounts.set(name, amount)
    return amounts
  }

  const total = new Map<string, T>()
  for (const container of spec.containers ?? []) addTo(total, amountsOf(container, true), arithmetic)

  const startedSidecars = new Map<string, T>()
  const initPeak = new Map<string, T>()
  for (const container of spec.initContainers ?? []) {
    const isSidecar = container.restartPolicy === 'Always'
    const own = amountsOf(container, isSidecar || resizes?.of === 'all')
    // Only the resources that this container names can reach a new peak.
    const whileItStarts = new Map<string, T>()
    for (const [name, amount] of own) {
      const ofSidecars = startedSidecars.get(name)
      whileItStarts.set(name, ofSidecars === undefined ? amount : arithmetic.add(ofSidecars, amount))
    }
    raiseTo(initPeak, whileItStarts, arithmetic)
    if (isSidecar) {
      addTo(startedSidecars, own, arithmetic)
      addTo(total, own, arithmetic)
    }
  }
  raiseTo(total, initPeak, arithmetic)
  return total
}

/** The amounts that a container or a pod holds. They can differ from the desired ones while a resize is in progress: see `resizes`. */
function heldAmounts<T>(desired: ResourceList | undefined, allocation: Allocation | undefined, options: TotalOptions<T>): Map<string, T> {
  const { list, arithmetic, resizes } = options
  const actual = allocation?.resources?.[list]
  const allocated = allocation?.allocatedResources
  const isReported = resizes?.of === 'all' ? actual || allocated : allocation?.resources
  if (!isReported) return parseAmounts(desired, arithmetic)

  const isInfeasible = resizes?.status?.conditions?.some(({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible')
  const held = parseAmounts(isInfeasible ? undefined : desired, arithmetic)
  raiseTo(held, parseAmounts(actual, arithmetic), arithmetic)
  if (list === 'requests') raiseTo(held, parseAmounts(allocated, arithmetic), arithmetic)
  return held
}

type Allocation = Pick<ContainerStatus, 'resources' | 'allocatedResources'>

type Amounts<T> = Iterable<readonly [string, T]>

function parseAmounts<T>(given: ResourceList | undefined, arithmetic: Arithmetic<T>): Map<string, T> {
  return new Map(Object.entries(given ?? {}).map(([name, text]) => [name, arithmetic.parse(name, text)]))
}

/** Adds each amount to the one of the same name in `total`. */
function addTo<T>(total: Map<string, T>, amounts: Amounts<T>, arithmetic: Arithmetic<T>): void {
  for (const [name, amount] of amounts) {
    const present = total.get(name)
    total.set(name, present === undefined ? amount : arithmetic.add(present, amount))
  }
}

/** Raises each amount in `maximum` to at least the given one of the same name. */
function raiseTo<T>(maximum: Map<string, T>, amounts: Amounts<T>, arithmetic: Arithmetic<T>): void {
  for (const [name, amount] of amounts) {
    const present = maximum.get(name)
    if (present === undefined || arithmetic.isLess(present, amount)) maximum.set(name, amount)
  }
}

const isPodLevel = (name: string): boolean => name === 'cpu' || name === 'memory' || name.startsWith('hugepages-')
