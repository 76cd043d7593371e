/** The series of /metrics and /metrics/probes that describe the node's pods (pkg/kubelet/metrics and pkg/kubelet/prober). */
import { createMetrics, type MetricsSnapshot, renderSnapshot } from '../../../base/metrics.js'
import { scrape } from '../../../kernel/scrape.js'
import type { FileSystemUsage } from '../runtime/measurements.js'
import type { KubeletParts } from './parts.js'
import type { PodWorker } from './pod-worker.js'

const volumeSeries = [
  ['capacityBytes', 'capacity_bytes', 'Size'],
  ['availableBytes', 'available_bytes', 'Available bytes'],
  ['usedBytes', 'used_bytes', 'Used bytes'],
  ['inodes', 'inodes', 'Inodes'],
  ['inodesFree', 'inodes_free', 'Free inodes'],
  ['inodesUsed', 'inodes_used', 'Used inodes'],
] as const

export interface ClaimUsage {
  /** The volume's name in the pod. */
  readonly name: string
  readonly claim: { readonly name: string; readonly namespace: string }
  readonly usage: FileSystemUsage
}

/** The file systems of a pod's claims. A volume that is a directory reports the file system that holds it, as upstream's local volumes do. */
export async function claimUsage({ runtime }: KubeletParts, { state, volumes }: PodWorker): Promise<ClaimUsage[]> {
  const { metadata, spec } = state.pod
  const claimed = (state.terminal ? [] : (spec?.volumes ?? [])).flatMap(({ name, persistentVolumeClaim, ephemeral }) => {
    const claim = ephemeral ? `${metadata.name}-${name}` : persistentVolumeClaim?.claimName
    const path = volumes.get(name)?.hostPath
    return claim && path ? [{ name, path, claim: { name: claim, namespace: metadata.namespace ?? '' } }] : []
  })
  const usages = claimed.length > 0 ? await runtime.fileSystems?.(claimed.map(({ path }) => path)) : undefined
  return claimed.flatMap(({ name, claim }, i) => (usages?.[i] ? [{ name, claim, usage: usages[i] }] : []))
}

/** The series that are computed for each scrape. */
export async function podMetrics(parts: KubeletParts, workers: readonly PodWorker[]): Promise<string> {
  const metrics = createMetrics()
  const sandboxes = workers.filter(({ state }) => state.sandbox === 'ready' && !state.terminal)
  metrics.gauge('kubelet_running_pods', 'Number of pods that have a running pod sandbox').set(sandboxes.length)
  const records = workers.flatMap(({ state }) => state.containers)
  const containers = metrics.gauge('kubelet_running_containers', 'Number of containers in each state')
  containers.set(records.filter(({ phase }) => phase === 'running' || phase === 'stopping').length, { container_state: 'running' })
  containers.set(records.filter(({ phase }) => phase === 'exited').length, { container_state: 'exited' })
  const active = workers.filter(({ state }) => !state.terminal)
  const volumes = metrics.gauge('volume_manager_total_volumes', 'Number of volumes that pods need, and that are set up')
  volumes.set(active.flatMap(({ state }) => state.pod.spec?.volumes ?? []).length, { state: 'desired_state_of_world' })
  volumes.set(active.flatMap((worker) => [...worker.volumes]).length, { state: 'actual_state_of_world' })
  const claims = await Promise.all(active.map((worker) => claimUsage(parts, worker).catch(() => [])))
  for (const { claim, usage } of claims.flat())
    for (const [key, name, help] of volumeSeries)
      metrics
        .gauge(`kubelet_volume_stats_${name}`, `${help} of the volume's file system`)
        .set(usage[key], { namespace: claim.namespace, persistentvolumeclaim: claim.name })
  return metrics.text()
}

/** The series that the runtime and the node's proxy measure. Those that do not respond are left out. */
export async function borrowedMetrics({ context, config, runtime }: KubeletParts): Promise<string> {
  const ofProxy = async (): Promise<MetricsSnapshot> =>
    (await scrape(context, `proxy-${config.node}`)).metrics.filter(({ name }) => name.startsWith('kubeproxy_'))
  const results = await Promise.allSettled([runtime.metrics?.() ?? [], config.omitsProxyMetrics ? [] : ofProxy()])
  return renderSnapshot(results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])))
}

export function probeMetrics(workers: readonly PodWorker[]): string {
  const metrics = createMetrics()
  const probes = metrics.counter('prober_probe_total', 'Liveness, readiness and startup probes by result')
  for (const { state, uid, probeCounts } of workers) {
    const { namespace = '', name } = state.pod.metadata
    for (const { count, labels } of probeCounts.values()) probes.add(count, { ...labels, namespace, pod: name, pod_uid: uid })
  }
  return metrics.text()
}
