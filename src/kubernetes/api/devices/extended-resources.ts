/**
 * Extended resources backed by DRA. A pod requests `example.com/gpu: 1`, and a DeviceClass declares that its devices provide that resource
 * (KEP-5004; scheduler's plugins/dynamicresources/extendeddynamicresources.go).
 */
import { Quantity } from '../meta/quantity.js'
import type { Container, ContainerExtendedResourceRequest, Pod } from '../types/core-v1.js'
import type { DeviceClass, DeviceRequest } from '../types/resource-v1.js'

/** Every class also provides an implicit resource: this prefix plus its name. */
const prefix = 'deviceclass.resource.kubernetes.io/'

/** Returns the class that provides the resource. The newest class wins, then the first by name. */
export function classOfResource(resource: string, classes: readonly DeviceClass[]): DeviceClass | undefined {
  const ageOf = ({ metadata }: DeviceClass): string => metadata.creationTimestamp ?? ''
  return classes
    .filter(({ metadata, spec }) => spec.extendedResourceName === resource || `${prefix}${metadata.name}` === resource)
    .sort((a, b) => (ageOf(a) === ageOf(b) ? (a.metadata.name < b.metadata.name ? -1 : 1) : ageOf(a) < ageOf(b) ? 1 : -1))[0]
}

export interface ExtendedRequests {
  readonly requests: readonly DeviceRequest[]
  /** Which container uses which request's devices. */
  readonly mappings: readonly ContainerExtendedResourceRequest[]
}

interface IndexedContainer {
  readonly container: Container
  readonly index: number
  /** True for a regular init container, which exits before the main containers start. */
  readonly isShortLived: boolean
}
interface CountedRequest {
  readonly name: string
  readonly count: number
}

/** Returns the device requests that give the pod's containers their extended resources. `classes` maps resource names to class names. */
export function extendedRequests({ spec }: Pod, classes: ReadonlyMap<string, string>): ExtendedRequests {
  const { initContainers = [], containers = [] } = spec ?? {}
  const all = [...initContainers, ...containers].map((container, index): IndexedContainer => {
    const isShortLived = index < initContainers.length && container.restartPolicy !== 'Always'
    return { container, index, isShortLived }
  })
  const found = [...classes].sort(([a], [b]) => (a < b ? -1 : 1)).map(([resource, name]) => requestsFor(resource, name, all))
  const requests = found.flatMap((one) => one.requests).sort((a, b) => (a.name < b.name ? -1 : 1))
  return { requests, mappings: found.flatMap(({ mappings }) => mappings) }
}

/**
 * Each long-lived container gets its own request. Init containers reuse the devices of later containers, and share one extra request for
 * the largest shortfall.
 */
function requestsFor(resource: string, deviceClassName: string, all: readonly IndexedContainer[]): ExtendedRequests {
  const longLived = new Map<number, CountedRequest>()
  const mapped = (container: Container, requestName: string) => ({ containerName: container.name, requestName, resourceName: resource })
  const mappings: ContainerExtendedResourceRequest[] = []
  for (const { container, index, isShortLived } of all) {
    const count = countOf(container, resource)
    if (isShortLived || count === 0) continue
    const part = { name: nameOf(container, index, resource), count }
    longLived.set(index, part)
    mappings.push(mapped(container, part.name))
  }
  let largest: CountedRequest | undefined
  const shortLived: ContainerExtendedResourceRequest[] = []
  for (const { container, index, isShortLived } of all) {
    let missing = isShortLived ? countOf(container, resource) : 0
    for (const [position, { name, count }] of longLived) {
      if (missing <= 0) break
      if (position < index) continue
      mappings.push(mapped(container, name))
      missing -= count
    }
    if (missing <= 0) continue
    if (missing > (largest?.count ?? 0)) largest = { name: nameOf(container, index, resource), count: missing }
    shortLived.push(mapped(container, ''))
    mappings.push(...shortLived.slice(-1))
  }
  for (const one of shortLived) one.requestName = largest?.name ?? ''
  const parts = [...(largest ? [largest] : []), ...longLived.values()]
  const requests = parts.map(({ name, count }) => ({ name, exactly: { deviceClassName, allocationMode: 'ExactCount', count } }))
  return { requests, mappings }
}

const countOf = ({ resources }: Container, resource: string): number =>
  Number(Quantity.tryParse(resources?.requests?.[resource])?.value() ?? 0n)

/** Names a request by the container's index and the resource's index among the container's sorted requests. */
const nameOf = ({ resources }: Container, index: number, resource: string): string =>
  `container-${index}-request-${Object.keys(resources?.requests ?? {})
    .sort()
    .indexOf(resource)}`
