/** /metrics/cadvisor, with the series names and labels of cAdvisor's metrics/prometheus.go. What is not measured has no series. */

import { createMetrics, type Labels, type Metrics } from '../../../base/metrics.js'
import { Quantity } from '../../api/meta/quantity.js'
import { qualifiedImage } from '../runtime/images.js'
import type { ContainerMeasurement, Counters, DiskCounters, Traffic } from '../runtime/measurements.js'
import { capacityOf } from './allocatable.js'
import type { KubeletParts } from './parts.js'
import { runtimeResources, withPodLimits } from './pod-resources.js'
import type { PodState } from './pod-state.js'
import { allocatedSpec } from './resize.js'
import { addUsage } from './stats.js'
import { qosClassOf } from './status.js'
import type { ContainerUsage, NodeUsage, PodUsage } from './usage-meter.js'

type Table<Key> = readonly (readonly [key: Key, name: string, help: string])[]

/** These are also summed for each pod and for the node. */
const memorySeries: Table<keyof Counters> = [
  ['usageBytes', 'memory_usage_bytes', 'Memory in use, including the page cache'],
  ['rssBytes', 'memory_rss', 'Anonymous memory in bytes'],
  ['cacheBytes', 'memory_cache', 'Page cache in bytes'],
  ['mappedFileBytes', 'memory_mapped_file', 'Mapped files in bytes'],
  ['swapBytes', 'memory_swap', 'Swap in use in bytes'],
]

const containerSeries: Table<keyof Counters> = [
  ...memorySeries,
  ['maxUsageBytes', 'memory_max_usage_bytes', 'The highest memory usage so far'],
  ['limitHits', 'memory_failcnt', 'Times that memory usage reached the limit'],
  ['oomKills', 'oom_events_total', 'Processes killed for lack of memory'],
  ['cpuUserSeconds', 'cpu_user_seconds_total', 'CPU time in user mode'],
  ['cpuSystemSeconds', 'cpu_system_seconds_total', 'CPU time in the kernel'],
  ['cfsPeriods', 'cpu_cfs_periods_total', 'Enforcement periods of the CPU limit in which the container ran'],
  ['cfsThrottledPeriods', 'cpu_cfs_throttled_periods_total', 'Periods in which the container was throttled'],
  ['cfsThrottledSeconds', 'cpu_cfs_throttled_seconds_total', 'Time for which the container was throttled'],
  ['cpuPeriodMicroseconds', 'spec_cpu_period', 'The enforcement period of the CPU limit in microseconds'],
  ['cpuQuotaMicroseconds', 'spec_cpu_quota', 'CPU time allowed per period in microseconds'],
  ['processes', 'processes', 'Number of processes'],
  ['threads', 'threads', 'Number of threads'],
  ['threadsMax', 'threads_max', 'The limit on threads, or 0 if there is none'],
  ['fileDescriptors', 'file_descriptors', 'Number of open file descriptors'],
  ['sockets', 'sockets', 'Number of open sockets'],
]

const diskSeries: Table<Exclude<keyof DiskCounters, 'device'>> = [
  ['readBytes', 'fs_reads_bytes_total', 'Bytes read from disk'],
  ['writtenBytes', 'fs_writes_bytes_total', 'Bytes written to disk'],
  ['reads', 'fs_reads_total', 'Completed disk reads'],
  ['writes', 'fs_writes_total', 'Completed disk writes'],
]

const trafficSeries: Table<keyof Traffic> = [
  ['bytes', 'bytes_total', 'Bytes'],
  ['packets', 'packets_total', 'Packets'],
  ['errors', 'errors_total', 'Errors'],
  ['dropped', 'packets_dropped_total', 'Dropped packets'],
]

const blank = { container: '', image: '', name: '', namespace: '', pod: '' }

function add(metrics: Metrics, name: string, help: string, value: number | undefined, labels: Labels): void {
  if (value === undefined) return
  if (/_(total|failcnt)$/.test(name)) metrics.counter(`container_${name}`, help).add(value, labels)
  else metrics.gauge(`container_${name}`, help).set(value, labels)
}

export async function cadvisorMetrics(parts: KubeletParts, node: NodeUsage): Promise<string> {
  const { runtime, config } = parts
  const ids = node.pods.flatMap(({ containers }) => containers.map(({ id }) => id))
  const [info, measurements = [], written, [disk] = []] = await Promise.all([
    parts.runtimeInfo(),
    runtime.measure?.(),
    runtime.diskUsage?.(ids, []),
    runtime.fileSystems?.([config.directory]),
  ])
  const measured = new Map(measurements.map((one) => [one.id, one]))
  // Prometheus drops samples from the future, which the kubelet's clock shows after an advance.
  const now = runtime.now?.() ?? node.at
  const metrics = createMetrics()
  const machine = { boot_id: info.bootId, machine_id: info.machineId, system_uuid: '' }
  const capacity = capacityOf(config, info)
  metrics.gauge('machine_cpu_cores', 'Number of logical CPU cores').set(Quantity.parse(capacity['cpu'] ?? 0).toNumber(), machine)
  metrics.gauge('machine_memory_bytes', 'Installed memory').set(Quantity.parse(capacity['memory'] ?? 0).toNumber(), machine)
  const addDisk = (usedBytes: number | undefined, labels: Labels) => {
    if (!disk) return
    add(metrics, 'fs_usage_bytes', 'Bytes in use on the file system', usedBytes, { ...labels, device: disk.device })
    add(metrics, 'fs_limit_bytes', 'The size of the file system', disk.capacityBytes, { ...labels, device: disk.device })
  }
  const addCommon = (usage: PodUsage | NodeUsage | ContainerUsage, startedAt: number | undefined, labels: Labels) => {
    addUsage(metrics, 'container', labels, usage, { cpu: 'total' })
    add(metrics, 'last_seen', 'The time of this measurement in Unix seconds', Math.floor(now / 1000), labels)
    add(metrics, 'start_time_seconds', 'The start in Unix seconds', startedAt && Math.floor(startedAt / 1000), labels)
  }
  const root = { ...blank, id: '/' }
  addCommon(node, node.startedAt, root)
  addMemorySums(metrics, measurements, root)
  addDisk(disk?.usedBytes, root)
  for (const pod of node.pods) {
    const ofPod = podLabels(pod.state)
    const own = pod.containers.flatMap(({ id }) => measured.get(id) ?? [])
    addCommon(pod, Date.parse(pod.state.pod.status?.startTime ?? '') || undefined, ofPod)
    addMemorySums(metrics, own, ofPod)
    const { sandboxId = '' } = pod.state
    addNetwork(metrics, own[0], { ...ofPod, id: `${ofPod.id}/${sandboxId}`, image: 'pause', name: sandboxId })
    for (const container of pod.containers) {
      const { id, name } = container
      const image = qualifiedImage(allocatedSpec(pod.state, name)?.image ?? '')
      const labels = { ...ofPod, container: name, id: `${ofPod.id}/${id}`, image, name: id }
      addCommon(container, container.startedAt, labels)
      addSpec(metrics, pod.state, name, measured.get(id), labels)
      addMeasurement(metrics, measured.get(id), labels)
      addDisk(written?.containers[ids.indexOf(id)], labels)
    }
  }
  return metrics.text().replace(/^container_(?!spec_|start_time).*/gm, `$& ${Math.floor(now)}`)
}

/** The id is the path that the pod's control group has under upstream's kubelet. Dashboards select by it. */
function podLabels({ pod }: PodState) {
  const { namespace = '', name, uid } = pod.metadata
  const qos = (pod.status?.qosClass ?? qosClassOf(pod)).toLowerCase()
  return { ...blank, id: `/kubepods${qos === 'guaranteed' ? '' : `/${qos}`}/pod${uid}`, namespace, pod: name }
}

function addMemorySums(metrics: Metrics, all: readonly Counters[], labels: Labels): void {
  for (const [key, name, help] of memorySeries) {
    const values = all.flatMap((one) => one[key] ?? [])
    const sum = values.reduce((total, value) => total + value, 0)
    if (values.length > 0) add(metrics, name, help, sum, labels)
  }
}

function addSpec(metrics: Metrics, state: PodState, container: string, counters: Counters | undefined, labels: Labels): void {
  const { memoryLimitBytes = 0, cpuRequestMillis = 0 } = runtimeResources(
    withPodLimits(allocatedSpec(state, container)?.resources, state.allocated),
  )
  add(metrics, 'spec_memory_limit_bytes', 'The memory limit, or 0 if there is none', memoryLimitBytes, labels)
  // Without the cpu controller, a request has no effect.
  const shares = counters?.cpuPeriodMicroseconds && Math.max(2, Math.floor(cpuRequestMillis * 1.024))
  add(metrics, 'spec_cpu_shares', 'The CPU request, at 1024 per core', shares, labels)
}

function addMeasurement(metrics: Metrics, measurement: ContainerMeasurement | undefined, labels: Labels): void {
  if (!measurement) return
  for (const [key, name, help] of containerSeries) add(metrics, name, help, measurement[key], labels)
  for (const [type, value] of Object.entries({ pgfault: measurement.pageFaults, pgmajfault: measurement.majorPageFaults }))
    for (const scope of ['container', 'hierarchy'])
      add(metrics, 'memory_failures_total', 'Page faults', value, { ...labels, failure_type: type, scope })
  for (const disk of measurement.disks)
    for (const [key, name, help] of diskSeries) add(metrics, name, help, disk[key], { ...labels, device: disk.device })
}

/** A pod's containers share its network, so it is reported once, for the sandbox. */
function addNetwork(metrics: Metrics, measurement: ContainerMeasurement | undefined, labels: Labels): void {
  for (const one of measurement?.interfaces ?? [])
    for (const direction of ['receive', 'transmit'] as const)
      for (const [key, name, help] of trafficSeries)
        add(metrics, `network_${direction}_${name}`, `${help} on ${direction}`, one[direction][key], { ...labels, interface: one.name })
}
