/** The read-only paths of the kubelet API (pkg/kubelet/server). Logs, exec and port-forward are streams (protocol.ts). */

import { metricsContentType } from '../../../base/metrics.js'
import { formatDuration } from '../../api/meta/duration.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { Pod } from '../../api/types/core-v1.js'
import { cadvisorMetrics } from './cadvisor.js'
import { type KubeletConfig, logLimitsOf, pidsLimitOf } from './config.js'
import { nodeLogs } from './node-logs.js'
import { borrowedMetrics, podMetrics, probeMetrics } from './node-metrics.js'
import type { KubeletParts } from './parts.js'
import type { PodState } from './pod-state.js'
import type { PodWorker } from './pod-worker.js'
import { type NodeAnswer, retainedLogsPath } from './protocol.js'
import { resourceMetrics, statsSummary } from './stats.js'
import { UsageMeter } from './usage-meter.js'

const healthPaths: ReadonlySet<string> = new Set(['/healthz', '/healthz/ping', '/healthz/log', '/healthz/syncloop'])
/** A kubelet that responds passes its ping check. */
const healthMetrics = `# HELP kubernetes_healthcheck The result of a health check
# TYPE kubernetes_healthcheck gauge
kubernetes_healthcheck{name="ping",type="healthz"} 1
`
const notFound: NodeAnswer = { status: 404, contentType: 'text/plain; charset=utf-8', body: '404 page not found\n' }

/** Returns a handler for GET requests. Its argument is the path with the query string. */
export function createHttpApi(parts: KubeletParts, workers: () => readonly PodWorker[]): (path: string) => Promise<NodeAnswer> {
  const { context, config } = parts
  const states = (): PodState[] => workers().map(({ state }) => state)
  const present = (): PodState[] => states().filter(({ gone }) => !gone)
  const pods = (): Pod[] => present().map(({ pod }) => pod)
  const meter = new UsageMeter(parts, present)
  context.metrics.gauge('kubelet_node_name', "The node's name. The count is always 1.").set(1, { node: config.node })
  const running = (): Pod[] => pods().filter(({ status }) => status?.phase === 'Running')
  return async (target) => {
    const [path = ''] = target.split('?', 1)
    const query = new URLSearchParams(target.slice(path.length + 1))
    if (healthPaths.has(path)) return ok('text/plain; charset=utf-8', 'ok')
    if (path.startsWith(retainedLogsPath)) return retained(parts, states(), path.slice(retainedLogsPath.length))
    if (path.startsWith('/logs/')) return nodeLogs(parts, states(), path)
    switch (path.replace(/(.)\/$/, '$1')) {
      case '/pods':
        return json(listOf(pods()))
      case '/runningpods':
        return json(listOf(running()))
      case '/configz':
        return json({ kubeletconfig: configurationOf(config) })
      case '/metrics':
        return ok(
          metricsContentType,
          context.metrics.text() + (await Promise.all([podMetrics(parts, workers()), borrowedMetrics(parts)])).join(''),
        )
      case '/metrics/probes':
        return ok(metricsContentType, probeMetrics(workers()))
      case '/metrics/slis':
        return ok(metricsContentType, healthMetrics)
      case '/metrics/resource':
        return ok(metricsContentType, resourceMetrics(await meter.measure().catch(() => undefined)))
      case '/metrics/cadvisor':
        return ok(metricsContentType, await cadvisorMetrics(parts, await meter.measure()))
      case '/stats/summary':
        return json(await statsSummary(parts, await meter.measure(), workers(), query.get('only_cpu_and_memory') !== 'true'))
      default:
        return notFound
    }
  }
}

/** The settings in effect, under the names of a KubeletConfiguration. */
function configurationOf(config: KubeletConfig): object {
  const { node, runtime, maxPods = 110, clusterDomain = 'cluster.local', maxRestartDelayMs = 300_000 } = config
  const { podsPerCore, systemReserved, kubeReserved, evictionHard, staticPodPath, allowedUnsafeSysctls } = config
  return {
    ...{ node, runtime, maxPods, clusterDomain },
    ...{ podsPerCore, systemReserved, kubeReserved, evictionHard, staticPodPath, allowedUnsafeSysctls },
    podCIDR: config.podCidr,
    providerID: config.providerId,
    clusterDNS: config.clusterDns && [config.clusterDns],
    registerWithTaints: config.taints,
    podPidsLimit: pidsLimitOf(config) ?? -1,
    containerLogMaxSize: String(Quantity.of(logLimitsOf(config).fileBytesMax, 'BinarySI')),
    containerLogMaxFiles: logLimitsOf(config).filesMax,
    crashLoopBackOff: { maxContainerRestartPeriod: formatDuration(maxRestartDelayMs) },
    featureGates: config.gatesOn ?? [],
    featureGatesOff: config.gatesOff,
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
  return ok('application/json', JSON.stringify(value))
}

function ok(contentType: string, body: string): NodeAnswer {
  return { status: 200, contentType, body }
}
