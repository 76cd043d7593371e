/** A node's usage in the formats of /metrics/resource and /stats/summary. */

import { createMetrics, type Labels, type Metrics } from '../../../base/metrics.js'
import { formatTime } from '../../api/meta/time.js'
import type { ContainerMeasurement, InterfaceCounters } from '../runtime/measurements.js'
import { capacityOf } from './allocatable.js'
import { storageUsage } from './eviction.js'
import { claimUsage } from './node-metrics.js'
import type { KubeletParts } from './parts.js'
import { bytesOf } from './pod-resources.js'
import type { PodWorker } from './pod-worker.js'
import type { ContainerUsage, NodeUsage, PodUsage, Usage } from './usage-meter.js'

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

/** metrics-server takes 0 for a missing value, so CPU counters start at a microsecond and memory is at least a byte. */
export function addUsage(metrics: Metrics, of: string, labels: Labels, { cpuNanoseconds, memoryBytes }: Usage, ofCpu?: Labels): void {
  metrics
    .counter(`${of}_cpu_usage_seconds_total`, `Cumulative cpu time consumed by the ${of} in core-seconds`)
    .add((cpuNanoseconds + 1000) / 1e9, { ...labels, ...ofCpu })
  metrics.gauge(`${of}_memory_working_set_bytes`, `Current working set of the ${of} in bytes`).set(Math.max(1, memoryBytes), labels)
}

const withTimestamps = (metrics: Metrics, at: number): string => metrics.text().replace(/^[a-z]+_(cpu|memory)_.*/gm, `$& ${Math.floor(at)}`)

const labelsOf = ({ state: { pod } }: PodUsage): Labels => ({ namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name })

/** The Summary of k8s.io/kubelet/pkg/apis/stats/v1alpha1. Without `isFull`, it has only CPU and memory. */
export async function statsSummary(parts: KubeletParts, node: NodeUsage, workers: readonly PodWorker[], isFull: boolean): Promise<object> {
  const { runtime, config } = parts
  const time = formatTime(node.at)
  const info = await runtime.info()
  const { ephemeralBytes: capacityBytes, availableEphemeralBytes: availableBytes = capacityBytes } = info
  const [nodeDisk] = (isFull && (await runtime.fileSystems?.([config.directory]))) || []
  const measurements = new Map(((isFull && (await runtime.measure?.())) || []).map((one) => [one.id, one]))
  const disk = (usedBytes: number) => ({ time, availableBytes, capacityBytes, usedBytes })
  const cpuAndMemory = ({ cpuNanoseconds, nanoCores, memoryBytes, usageBytes, rssBytes }: Usage, memory?: object) => ({
    cpu: { time, usageNanoCores: nanoCores, usageCoreNanoSeconds: cpuNanoseconds },
    memory: { time, usageBytes, workingSetBytes: memoryBytes, rssBytes, ...memory },
  })
  const podStats = async (pod: PodUsage) => {
    const { metadata, status } = pod.state.pod
    const storage = isFull ? await storageUsage(parts, pod.state) : undefined
    const worker = isFull ? workers.find(({ state }) => state === pod.state) : undefined
    const claims = worker ? await claimUsage(parts, worker) : []
    const measured = pod.containers.flatMap(({ id }) => measurements.get(id) ?? [])
    const containerStats = (one: ContainerUsage) => {
      const { pageFaults, majorPageFaults } = measurements.get(one.id) ?? {}
      const files = runtime.diskUsage && storage?.containers.find(({ name }) => name === one.name)
      return {
        name: one.name,
        startTime: formatTime(one.startedAt),
        ...cpuAndMemory(one, { pageFaults, majorPageFaults }),
        ...(files ? { rootfs: disk(files.bytes - files.logBytes), logs: disk(files.logBytes) } : {}),
      }
    }
    return {
      podRef: { name: metadata.name, namespace: metadata.namespace, uid: metadata.uid },
      startTime: status?.startTime,
      containers: pod.containers.map(containerStats),
      ...cpuAndMemory(pod),
      network: networkStats(time, measured[0]?.interfaces ?? []),
      volume: storage && [
        ...storage.volumes.map(({ name, bytes, onDisk }) => ({ name, ...(onDisk ? disk(bytes) : { time, usedBytes: bytes }) })),
        ...claims.map(({ name, claim, usage: { device: _, ...usage } }) => ({ name, pvcRef: claim, time, ...usage })),
      ],
      'ephemeral-storage': storage && disk(storage.total),
      process_stats: processStats(measured),
    }
  }
  const unusedBytes = Math.max(0, bytesOf(capacityOf(config, info)['memory']) - node.memoryBytes)
  const startTime = formatTime(node.startedAt)
  const { inodes, inodesFree, inodesUsed } = nodeDisk ?? {}
  return {
    node: {
      nodeName: config.node,
      systemContainers: [{ name: 'pods', startTime, ...cpuAndMemory(node) }],
      startTime,
      ...cpuAndMemory(node, { availableBytes: Math.min(unusedBytes, info.availableMemoryBytes ?? unusedBytes) }),
      fs: isFull ? { ...disk(capacityBytes - availableBytes), inodes, inodesFree, inodesUsed } : undefined,
    },
    pods: await Promise.all(node.pods.map(podStats)),
  }
}

function networkStats(time: string, all: readonly InterfaceCounters[]): object | undefined {
  const interfaces = all.map(({ name, receive, transmit }) => ({
    name,
    rxBytes: receive.bytes,
    rxErrors: receive.errors,
    txBytes: transmit.bytes,
    txErrors: transmit.errors,
  }))
  return interfaces.length > 0 ? { time, ...(interfaces.find(({ name }) => name === 'eth0') ?? interfaces[0]), interfaces } : undefined
}

function processStats(containers: readonly ContainerMeasurement[]): object | undefined {
  const counts = containers.flatMap(({ processes }) => processes ?? [])
  return counts.length > 0 ? { process_count: counts.reduce((sum, count) => sum + count) } : undefined
}
