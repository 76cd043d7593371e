/** A pod's requests and limits, summed for the node and converted for the runtime (k8s.io/component-helpers/resource). */

import { Quantity } from '../../api/meta/quantity.js'
import { podTotal, quantities } from '../../api/pods/resource-total.js'
import type { Pod, PodSpec, ResourceRequirements } from '../../api/types/core-v1.js'
import type { ContainerResources } from '../runtime/runtime.js'

type Amounts = Readonly<Record<string, Quantity>>

/** Admitting one pod needs the requests of every other pod on the node. */
const requestsBySpec = new WeakMap<PodSpec, Amounts>()

/** Pod-level requests where they are set, otherwise the containers' peak, plus the overhead. */
export function podRequests({ spec }: Pod): Amounts {
  if (!spec) return {}
  let requests = requestsBySpec.get(spec)
  if (!requests) {
    requests = Object.fromEntries(
      podTotal(spec, { list: 'requests', arithmetic: quantities, defaultsOf: ({ resources }) => resources?.limits }),
    )
    requestsBySpec.set(spec, requests)
  }
  return requests
}

/** Like podRequests. The overhead is added only to limits that are set. */
export function podLimits({ spec }: Pod): Amounts {
  return spec ? Object.fromEntries(podTotal(spec, { list: 'limits', arithmetic: quantities })) : {}
}

/** The pod's totals, as PodStatus.resources shows them. */
export function podTotals(pod: Pod): ResourceRequirements {
  const totals: ResourceRequirements = {}
  for (const list of ['requests', 'limits'] as const) {
    const entries = Object.entries(list === 'requests' ? podRequests(pod) : podLimits(pod))
    if (entries.length) totals[list] = Object.fromEntries(entries.map(([name, amount]) => [name, amount.toString()]))
  }
  return totals
}

/** A container that sets no limit of its own inherits the pod's. */
export function withPodLimits(
  own: ResourceRequirements | undefined,
  pod: ResourceRequirements | undefined,
): ResourceRequirements | undefined {
  return pod?.limits ? { ...own, limits: { ...pod.limits, ...own?.limits } } : own
}

/**
 * The pod's own cgroup settings. Without spec.resources it has only a CPU weight. Otherwise a resource is limited if the pod, or every
 * container, limits it.
 */
export function sandboxResources(pod: Pod): ContainerResources {
  const { requests, limits = {} } = podTotals(pod)
  if (!pod.spec?.resources) return runtimeResources({ requests })
  const containers = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])]
  const isLimited = (name: string) => pod.spec?.resources?.limits?.[name] || containers.every(({ resources }) => resources?.limits?.[name])
  return runtimeResources({ requests, limits: Object.fromEntries(Object.entries(limits).filter(([name]) => isLimited(name))) })
}

/** A pod with requests may get spec.resources later, and running containers cannot move into a new parent cgroup. */
export function needsPodGroup(pod: Pod): boolean {
  return pod.spec?.resources !== undefined || Object.keys(podRequests(pod)).length > 0
}

export function runtimeResources({ limits = {}, requests = {} }: ResourceRequirements = {}): ContainerResources {
  const millis = (text: string | undefined) => Number(Quantity.tryParse(text)?.milliValue() ?? 0)
  const memoryLimitBytes = bytesOf(limits['memory'])
  const cpuLimitMillis = millis(limits['cpu'])
  const cpuRequestMillis = millis(requests['cpu'])
  const hugePages = Object.entries(limits).flatMap(([name, text]) =>
    name.startsWith('hugepages-') ? [[name.slice('hugepages-'.length), bytesOf(text)] as const] : [],
  )
  return {
    ...(memoryLimitBytes ? { memoryLimitBytes } : {}),
    ...(cpuLimitMillis ? { cpuLimitMillis } : {}),
    ...(cpuRequestMillis ? { cpuRequestMillis } : {}),
    ...(hugePages.length ? { hugePageLimits: Object.fromEntries(hugePages) } : {}),
  }
}

/** The value of a quantity; 0 when it is absent. */
export function bytesOf(text: string | undefined): number {
  return Number(Quantity.tryParse(text)?.value() ?? 0)
}
