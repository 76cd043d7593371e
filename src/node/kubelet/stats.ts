/** A node's usage in the formats of /metrics/resource, /metrics/cadvisor and /stats/summary. */
import { formatTime } from '../../client/time.js'
import { createMetrics, type Labels, type Metrics } from '../../telemetry/metrics.js'
import { qualifiedImage } from '../runtime/images.js'
import { storageUsage } from './eviction.js'
import type { KubeletParts } from './parts.js'
import { containerSpec } from './pod-state.js'
import type { NodeUsage, PodUsage, Usage } from './usage-meter.js'

/** What metrics-server reads (pkg/kubelet/metrics/collectors/resource_metrics.go). `node` is undefined if the runtime failed. */
export function resourceMetrics(node: NodeUsage | undefined): string {
  const metrics = createMetrics()
  metrics.gauge('resource_scrape_error', '1 if there was an error while getting container metrics, 0 otherwise').set(node ? 0 : 1)
  if (!node) return metrics.text()
  const started = metrics.gauge('container_start_time_seconds', 'Start time of the container since unix epoch in seconds')
  addUsage(metrics, 'node', {}, node)
  for (const pod of node.pods) {
    addUsage(metrics, 'pod', labelsOf(pod), pod)
    for (const container of pod.containers) {
      const labels = { container: container.name, ...labelsOf(pod) }
      addUsage(metrics, 'container', labels, container)
      started.set(container.startedAt / 1000, labels)
    }
  }
  return withTimestamps(metrics, node.at)
}

/** The same values with cAdvisor's labels. */
export function cadvisorMetrics({ pods, at }: NodeUsage): string {
  const metrics = createMetrics()
  for (const pod of pods)
    for (const container of pod.containers) {
      const image = qualifiedImage(containerSpec(pod.state.pod, container.name)?.image ?? '')
      addUsage(metrics, 'container', { container: container.name, id: container.id, image, ...labelsOf(pod) }, container)
    }
  return withTimestamps(metrics, at)
}

/** metrics-server takes 0 for a missing value, so CPU counters start at a microsecond and memory is at least a byte. */
function addUsage(metrics: Metrics, of: string, labels: Labels, { cpuNanoseconds, memoryBytes }: Usage): void {
  metrics
    .counter(`${of}_cpu_usage_seconds_total`, `Cumulative cpu time consumed by the ${of} in core-seconds`)
    .add((cpuNanoseconds + 1000) / 1e9, labels)
  metrics.gauge(`${of}_memory_working_set_bytes`, `Current working set of the ${of} in bytes`).set(Math.max(1, memoryBytes), labels)
}

const withTimestamps = (metrics: Metrics, at: number): string => metrics.text().replace(/^[a-z]+_(cpu|memory)_.*/gm, `$& ${Math.floor(at)}`)

const labelsOf = ({ state: { pod } }: PodUsage): Labels => ({ namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name })

/** The Summary of k8s.io/kubelet/pkg/apis/stats/v1alpha1. */
export async function statsSummary(parts: KubeletParts, node: NodeUsage, withStorage: boolean): Promise<object> {
  const time = formatTime(node.at)
  const info = await parts.runtime.info()
  const { ephemeralBytes: capacityBytes, availableEphemeralBytes: availableBytes = capacityBytes } = info
  const disk = (usedBytes: number) => ({ time, availableBytes, capacityBytes, usedBytes })
  const cpuAndMemory = ({ cpuNanoseconds, nanoCores, memoryBytes, usageBytes, rssBytes }: Usage, availableMemory?: number) => ({
    cpu: { time, usageNanoCores: nanoCores, usageCoreNanoSeconds: cpuNanoseconds },
    memory: { time, availableBytes: availableMemory, usageBytes, workingSetBytes: memoryBytes, rssBytes },
  })
  const podStats = async (pod: PodUsage) => {
    const { metadata, status } = pod.state.pod
    const storage = withStorage ? await storageUsage(parts, pod.state) : undefined
    return {
      podRef: { name: metadata.name, namespace: metadata.namespace, uid: metadata.uid },
      startTime: status?.startTime,
      containers: pod.containers.map((one) => ({ name: one.name, startTime: formatTime(one.startedAt), ...cpuAndMemory(one) })),
      ...cpuAndMemory(pod),
      volume: storage?.volumes.map(({ name, bytes, onDisk }) => ({ name, ...(onDisk ? disk(bytes) : { time, usedBytes: bytes }) })),
      'ephemeral-storage': storage && disk(storage.total),
    }
  }
  const startTime = formatTime(node.startedAt)
  return {
    node: {
      nodeName: parts.config.node,
      systemContainers: [{ name: 'pods', startTime, ...cpuAndMemory(node) }],
      startTime,
      ...cpuAndMemory(node, info.availableMemoryBytes ?? Math.max(0, info.memoryBytes - node.memoryBytes)),
      fs: withStorage ? disk(capacityBytes - availableBytes) : undefined,
    },
    pods: await Promise.all(node.pods.map(podStats)),
  }
}
