/**
 * Defaults Pod-level resources (KEP-2837) from the containers, and computes the QoS class. Upstream: pkg/apis/core/v1/defaults.go,
 * component-helpers/resource and apis/core/helper/qos.
 */

import { minorOf, type Versioned } from '../../../../base/kubernetes-version.js'
import { put } from '../../../../base/records.js'
import type { Container, PodSpec } from '../../types/core-v1.js'
import { addResources, maxResources, quantityOf, type ResourceList } from './resource-list.js'

const isHugePages = (name: string): boolean => name.startsWith('hugepages-')
const isPodLevel = (name: string): boolean => name === 'cpu' || name === 'memory' || isHugePages(name)

/** Defaults spec.resources if it is present. The containers must already be defaulted. */
export function defaultPodResources(spec: PodSpec, { needsLimits = true } = {}): void {
  const { resources } = spec
  if (!resources) return
  if (size(resources.limits) > 0 || size(resources.requests) > 0) {
    const huge = Object.entries(aggregate(spec, 'limits')).filter(([name]) => isHugePages(name) && resources.requests?.[name] === undefined)
    if (huge.length > 0) resources.limits = { ...Object.fromEntries(huge), ...resources.limits }
  }
  if (needsLimits && size(resources.limits) === 0) return
  const requests: ResourceList = { ...resources.requests }
  for (const [name, amount] of Object.entries(aggregate(spec, 'requests')))
    if (isPodLevel(name) && !isHugePages(name)) requests[name] ??= amount
  for (const [name, amount] of Object.entries(resources.limits ?? {})) if (isPodLevel(name)) requests[name] ??= amount
  if (size(requests) > 0) resources.requests = requests
}

/** The defaults of PodLevelResourcesFixDefaulting. A request alone is enough, and a resource that every container limits gets a limit. */
export function completePodResources(spec: PodSpec): void {
  const { resources, containers = [], initContainers = [] } = spec
  if (!resources || !hasAmounts(resources)) return
  defaultPodResources(spec, { needsLimits: false })
  const total = aggregate(spec, 'limits')
  const all = [...containers, ...initContainers]
  for (const [name, request] of Object.entries(resources.requests ?? {})) {
    const limit = total[name]
    if (limit === undefined || !isPodLevel(name) || resources.limits?.[name] !== undefined) continue
    if (all.some((container) => container.resources?.limits?.[name] === undefined)) continue
    resources.limits ??= {}
    resources.limits[name] = quantityOf(request).cmp(quantityOf(limit)) > 0 ? request : limit
  }
}

const hasAmounts = (resources: PodSpec['resources']): boolean => size(resources?.requests) + size(resources?.limits) > 0

function size(list: object | undefined): number {
  return Object.keys(list ?? {}).length
}

/**
 * Returns the containers' peak requirement: the larger of the sum of all long-running containers, and the largest init container plus the
 * sidecars started before it (AggregateContainerRequests).
 */
function aggregate({ containers, initContainers = [] }: PodSpec, which: 'requests' | 'limits'): ResourceList {
  const total: ResourceList = {}
  for (const { resources } of containers ?? []) addResources(total, resources?.[which])
  const sidecars: ResourceList = {}
  const starting: ResourceList = {}
  for (const { resources, restartPolicy } of initContainers) {
    // The sidecars' other resources have been counted already.
    const needed: ResourceList = {}
    for (const name of Object.keys(resources?.[which] ?? {})) if (Object.hasOwn(sidecars, name)) put(needed, name, sidecars[name] as string)
    addResources(needed, resources?.[which])
    if (restartPolicy === 'Always') {
      addResources(total, resources?.[which])
      addResources(sidecars, resources?.[which])
    }
    maxResources(starting, needed)
  }
  maxResources(total, starting)
  return total
}

type QosClass = 'Guaranteed' | 'Burstable' | 'BestEffort'

/** Returns Guaranteed if every container's limits equal its requests, BestEffort if no container has either, and otherwise Burstable. */
export function qosClassOf(spec: PodSpec, { kubernetesVersion }: Versioned = {}): QosClass {
  const ignoresEmpty = minorOf(kubernetesVersion) >= 37 && !hasAmounts(spec.resources)
  const { requests, limits, everyLimited } = computeResources(ignoresEmpty ? { ...spec, resources: undefined } : spec)
  if (size(requests) === 0 && size(limits) === 0) return 'BestEffort'
  const same = Object.entries(requests).every(
    ([name, amount]) => limits[name] !== undefined && quantityOf(limits[name]).equals(quantityOf(amount)),
  )
  return everyLimited && same && size(requests) === size(limits) ? 'Guaranteed' : 'Burstable'
}

interface ComputeResources {
  readonly requests: ResourceList
  readonly limits: ResourceList
  /** Whether every container (or the Pod itself) limits both cpu and memory. */
  readonly everyLimited: boolean
}

function computeResources({ resources, containers, initContainers }: PodSpec): ComputeResources {
  if (resources) {
    const limits = positive(resources.limits)
    return { requests: positive(resources.requests), limits, everyLimited: isLimited(limits) }
  }
  const all: readonly Container[] = [...(containers ?? []), ...(initContainers ?? [])]
  const requests: ResourceList = {}
  const limits: ResourceList = {}
  for (const container of all) {
    addResources(requests, positive(container.resources?.requests))
    addResources(limits, positive(container.resources?.limits))
  }
  return { requests, limits, everyLimited: all.every((container) => isLimited(positive(container.resources?.limits))) }
}

function positive(list: ResourceList | undefined): ResourceList {
  return Object.fromEntries(
    Object.entries(list ?? {}).filter(([name, amount]) => (name === 'cpu' || name === 'memory') && quantityOf(amount).sign() > 0),
  )
}

function isLimited(limits: ResourceList): boolean {
  return limits.cpu !== undefined && limits.memory !== undefined
}
