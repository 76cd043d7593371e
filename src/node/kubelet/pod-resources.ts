/** A pod's requests and limits, summed for the node and converted for the runtime (k8s.io/component-helpers/resource). */
import { Quantity } from '../../api/meta/quantity.js'
import type { Container, Pod, PodSpec, ResourceRequirements } from '../../api/types/core-v1.js'
import type { ContainerResources } from '../runtime/runtime.js'

type Amounts = Readonly<Record<string, Quantity>>

/** Admitting one pod needs the requests of every other pod on the node. */
const requestsBySpec = new WeakMap<PodSpec, Amounts>()

/** Pod-level requests where they are set, otherwise the containers' peak, plus the overhead. */
export function podRequests({ spec }: Pod): Amounts {
  if (!spec) return {}
  let requests = requestsBySpec.get(spec)
  if (!requests) {
    const ofContainers = peakOf(spec, ({ resources }) => parse({ ...resources?.limits, ...resources?.requests }))
    requests = merge({ ...ofContainers, ...parse(spec.resources?.requests) }, parse(spec.overhead), sum)
    requestsBySpec.set(spec, requests)
  }
  return requests
}

/** Like podRequests. The overhead is added only to limits that are set. */
export function podLimits({ spec }: Pod): Amounts {
  if (!spec) return {}
  const limits = { ...peakOf(spec, ({ resources }) => parse(resources?.limits)), ...parse(spec.resources?.limits) }
  return merge(limits, parse(Object.fromEntries(Object.entries(spec.overhead ?? {}).filter(([name]) => name in limits))), sum)
}

/** The most that the containers need at one time. Init containers run one by one, beside the sidecars that precede them. */
function peakOf(spec: PodSpec, amountsOf: (container: Container) => Amounts): Amounts {
  let running: Amounts = {}
  let peak: Amounts = {}
  for (const container of spec.initContainers ?? []) {
    const together = merge(running, amountsOf(container), sum)
    peak = merge(peak, together, larger)
    if (container.restartPolicy === 'Always') running = together
  }
  for (const container of spec.containers) running = merge(running, amountsOf(container), sum)
  return merge(peak, running, larger)
}

const sum = (a: Quantity, b: Quantity): Quantity => a.add(b)
const larger = (a: Quantity, b: Quantity): Quantity => (a.cmp(b) < 0 ? b : a)

function merge(a: Amounts, b: Amounts, combine: typeof sum): Amounts {
  const result = { ...a }
  for (const [name, amount] of Object.entries(b)) result[name] = a[name] ? combine(a[name], amount) : amount
  return result
}

function parse(list: Readonly<Record<string, string>> = {}): Amounts {
  return Object.fromEntries(Object.entries(list).map(([name, text]) => [name, Quantity.parse(text)]))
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
  const [memoryLimitBytes, cpuLimitMillis, cpuRequestMillis] = [bytesOf(limits['memory']), millis(limits['cpu']), millis(requests['cpu'])]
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
