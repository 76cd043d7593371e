/**
 * What a kubelet answers over HTTP (pkg/kubelet/server): its health, its pods, its configuration, and what they use. There is no
 * listener: the API server asks by message for nodes/proxy and port 10250. Logs, exec and port-forward are streams of their own (protocol.ts).
 */
import type { ContainerStatus, Pod } from '../../api/types/core-v1.js'
import { formatTime, parseTime } from '../../client/time.js'
import type { Context } from '../../kernel/context.js'
import { createMetrics, type Metrics, metricsContentType } from '../../telemetry/metrics.js'
import type { ContainerStats, Runtime } from '../runtime/runtime.js'
import type { KubeletConfig } from './config.js'
import type { NodeAnswer } from './protocol.js'

export interface HttpApiParts {
  readonly context: Context
  readonly config: KubeletConfig
  readonly runtime: Pick<Runtime, 'stats'>
  /** Those that the node has, with their status. */
  readonly pods: () => readonly Pod[]
  /** Serves a path below /logs/. */
  readonly logs: (path: string) => Promise<NodeAnswer>
}

/** What a container uses, with the pod that it is of and what that says of it. */
interface Used extends ContainerStats {
  readonly pod: Pod
  readonly status: ContainerStatus | undefined
}

const healthPaths: ReadonlySet<string> = new Set(['/healthz', '/healthz/ping', '/healthz/log', '/healthz/syncloop'])

/** Answers a GET of `path`, without its query. */
export function createHttpApi(parts: HttpApiParts): (path: string) => Promise<NodeAnswer> {
  const { context, config, pods } = parts
  const startedAt = context.clock.now()
  context.metrics.gauge('kubelet_node_name', "The node's name. The count is always 1.").set(1, { node: config.node })
  const runningPods = context.metrics.gauge('kubelet_running_pods', 'Number of pods that have a running pod sandbox')
  const runningContainers = context.metrics.gauge('kubelet_running_containers', 'Number of containers currently running')
  const running = (): Pod[] => pods().filter(({ status }) => status?.phase === 'Running')
  return async (path) => {
    if (healthPaths.has(path)) return answer('text/plain; charset=utf-8', 'ok')
    if (path.startsWith('/logs/')) return parts.logs(path)
    switch (path.replace(/(.)\/$/, '$1')) {
      case '/pods':
        return json(listOf(pods()))
      case '/runningpods':
        return json(listOf(running()))
      case '/configz': {
        const { node, runtime, podCidr, maxPods = 110, clusterDomain = 'cluster.local', gatesOn = [] } = config
        return json({ kubeletconfig: { node, runtime, podCIDR: podCidr, maxPods, clusterDomain, featureGates: gatesOn } })
      }
      case '/metrics':
        runningPods.set(running().length)
        runningContainers.set(
          running().flatMap(({ status }) => status?.containerStatuses?.filter(({ state }) => state?.running) ?? []).length,
          {
            container_state: 'running',
          },
        )
        return answer(metricsContentType, context.metrics.text())
      case '/metrics/resource':
        return answer(metricsContentType, resourceMetrics(await usedBy(parts).catch(() => undefined)))
      case '/metrics/cadvisor':
        return answer(metricsContentType, containerMetrics(await usedBy(parts)))
      case '/stats/summary':
        return json(summary(config.node, await usedBy(parts), { startedAt, now: context.clock.now() }))
      default:
        return { status: 404, contentType: 'text/plain; charset=utf-8', body: '404 page not found\n' }
    }
  }
}

async function usedBy({ runtime, pods }: HttpApiParts): Promise<Used[]> {
  const byUid = new Map(pods().map((pod) => [pod.metadata.uid, pod]))
  return (await runtime.stats()).flatMap((one) => {
    const pod = byUid.get(one.podUid)
    return pod ? [{ ...one, pod, status: statusOf(pod, one.name) }] : []
  })
}

function statusOf({ status }: Pod, container: string): ContainerStatus | undefined {
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = status ?? {}
  return [...containerStatuses, ...initContainerStatuses, ...ephemeralContainerStatuses].find(({ name }) => name === container)
}

/**
 * What metrics-server reads (pkg/kubelet/metrics/collectors/resource_metrics.go); undefined: the runtime does not say. The node is what
 * its containers use: its machine is shared.
 */
function resourceMetrics(found: readonly Used[] | undefined): string {
  const metrics = createMetrics()
  metrics.gauge('resource_scrape_error', '1 if there was an error while getting container metrics, 0 otherwise').set(found ? 0 : 1)
  if (!found) return metrics.text()
  const started = metrics.gauge('container_start_time_seconds', 'Start time of the container since unix epoch in seconds')
  const put = (of: string, labels: Readonly<Record<string, string>>, { cpuNanoseconds, memoryBytes }: Sum): void => {
    const [cpu, memory] = usage(metrics, of)
    cpu.add(cpuNanoseconds / 1e9, labels)
    memory.set(memoryBytes, labels)
  }
  for (const one of found) {
    const labels = { container: one.name, ...placeOf(one.pod) }
    put('container', labels, one)
    const startedAt = parseTime(one.status?.state?.running?.startedAt)
    if (startedAt !== undefined) started.set(startedAt / 1000, labels)
  }
  put('node', {}, sumOf(found))
  for (const [pod, used] of byPod(found)) put('pod', placeOf(pod), sumOf(used))
  return metrics.text()
}

/** By cAdvisor's names, which dashboards of containers go by. */
function containerMetrics(all: readonly Used[]): string {
  const metrics = createMetrics()
  const [cpu, memory] = usage(metrics, 'container')
  for (const one of all) {
    const labels = { container: one.name, id: one.id, image: one.status?.image ?? '', ...placeOf(one.pod) }
    cpu.add(one.cpuNanoseconds / 1e9, labels)
    memory.set(one.memoryBytes, labels)
  }
  return metrics.text()
}

function usage(metrics: Metrics, of: string) {
  return [
    metrics.counter(`${of}_cpu_usage_seconds_total`, `Cumulative cpu time consumed by the ${of} in core-seconds`),
    metrics.gauge(`${of}_memory_working_set_bytes`, `Current working set of the ${of} in bytes`),
  ] as const
}

/** k8s.io/kubelet/pkg/apis/stats/v1alpha1 Summary. */
function summary(node: string, all: readonly Used[], { startedAt, now }: { readonly startedAt: number; readonly now: number }): object {
  const time = formatTime(now)
  const told = ({ cpuNanoseconds, memoryBytes }: Sum) => ({
    cpu: { time, usageCoreNanoSeconds: cpuNanoseconds },
    memory: { time, usageBytes: memoryBytes, workingSetBytes: memoryBytes },
  })
  return {
    node: { nodeName: node, startTime: formatTime(startedAt), ...told(sumOf(all)) },
    pods: [...byPod(all)].map(([{ metadata, status }, used]) => ({
      podRef: { name: metadata.name, namespace: metadata.namespace, uid: metadata.uid },
      startTime: status?.startTime,
      containers: used.map((one) => ({ name: one.name, startTime: one.status?.state?.running?.startedAt, ...told(one) })),
      ...told(sumOf(used)),
    })),
  }
}

type Sum = Pick<ContainerStats, 'cpuNanoseconds' | 'memoryBytes'>

function sumOf(all: readonly Sum[]): Sum {
  const add = (sum: Sum, one: Sum): Sum => ({
    cpuNanoseconds: sum.cpuNanoseconds + one.cpuNanoseconds,
    memoryBytes: sum.memoryBytes + one.memoryBytes,
  })
  return all.reduce(add, { cpuNanoseconds: 0, memoryBytes: 0 })
}

function byPod(all: readonly Used[]): Map<Pod, Used[]> {
  const found = new Map<Pod, Used[]>()
  for (const one of all) found.set(one.pod, [...(found.get(one.pod) ?? []), one])
  return found
}

function placeOf({ metadata: { namespace = '', name } }: Pod): { namespace: string; pod: string } {
  return { namespace, pod: name }
}

function listOf(items: readonly Pod[]): object {
  return { kind: 'PodList', apiVersion: 'v1', metadata: {}, items }
}

function json(value: object): NodeAnswer {
  return answer('application/json', JSON.stringify(value))
}

function answer(contentType: string, body: string): NodeAnswer {
  return { status: 200, contentType, body }
}
