/** The read-only paths of the kubelet API (pkg/kubelet/server). Logs, exec and port-forward are streams (protocol.ts). */
import type { Pod } from '../../api/types/core-v1.js'
import { metricsContentType } from '../../telemetry/metrics.js'
import { nodeLogs } from './node-logs.js'
import type { KubeletParts } from './parts.js'
import type { PodState } from './pod-state.js'
import { type NodeAnswer, retainedLogsPath } from './protocol.js'
import { cadvisorMetrics, resourceMetrics, statsSummary } from './stats.js'
import { UsageMeter } from './usage-meter.js'

const healthPaths: ReadonlySet<string> = new Set(['/healthz', '/healthz/ping', '/healthz/log', '/healthz/syncloop'])
const notFound: NodeAnswer = { status: 404, contentType: 'text/plain; charset=utf-8', body: '404 page not found\n' }

/** Answers a GET of a path with its query. */
export function createHttpApi(parts: KubeletParts, states: () => readonly PodState[]): (path: string) => Promise<NodeAnswer> {
  const { context, config } = parts
  const present = (): PodState[] => states().filter(({ gone }) => !gone)
  const pods = (): Pod[] => present().map(({ pod }) => pod)
  const meter = new UsageMeter(parts, present)
  context.metrics.gauge('kubelet_node_name', "The node's name. The count is always 1.").set(1, { node: config.node })
  const runningPods = context.metrics.gauge('kubelet_running_pods', 'Number of pods that have a running pod sandbox')
  const runningContainers = context.metrics.gauge('kubelet_running_containers', 'Number of containers currently running')
  const running = (): Pod[] => pods().filter(({ status }) => status?.phase === 'Running')
  return async (target) => {
    const [path = ''] = target.split('?', 1)
    const query = new URLSearchParams(target.slice(path.length + 1))
    if (healthPaths.has(path)) return answer('text/plain; charset=utf-8', 'ok')
    if (path.startsWith(retainedLogsPath)) return retained(parts, states(), path.slice(retainedLogsPath.length))
    if (path.startsWith('/logs/')) return nodeLogs(parts, states(), path)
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
        return answer(metricsContentType, resourceMetrics(await meter.measure().catch(() => undefined)))
      case '/metrics/cadvisor':
        return answer(metricsContentType, cadvisorMetrics(await meter.measure()))
      case '/stats/summary':
        return json(await statsSummary(parts, await meter.measure(), query.get('only_cpu_and_memory') !== 'true'))
      default:
        return notFound
    }
  }
}

function retained({ retainedLogs }: KubeletParts, states: readonly PodState[], uid: string): NodeAnswer {
  if (!retainedLogs) return notFound
  const index = retainedLogs.index(states)
  if (!index) return { ...notFound, status: 503, body: 'The kubelet is starting\n' }
  const found = uid ? retainedLogs.get(uid)?.pod : index
  return found ? json(found) : notFound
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
