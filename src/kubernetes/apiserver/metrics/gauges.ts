/** Gauges that are computed at scrape time: build info, object counts, storage size and process usage. */

import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import type { Gauge, Metrics } from '../../../base/metrics.js'
import type { Context } from '../../../kernel/context.js'
import type { StoreProtocol } from '../../../store/protocol.js'
import type { APIService } from '../../api/types/apiregistration-v1.js'
import { versionInfo } from '../routes/version.js'
import type { Lookup } from '../watch-cache/lookup.js'

const apiServices = { group: 'apiregistration.k8s.io', resource: 'apiservices' }
/** How long a scrape waits for each store replica. */
const statusMsMax = 1_000

/** The usage of the whole process, including the other actors in it. */
export interface ProcessUsage {
  readonly cpuSeconds: number
  readonly residentBytes: number
  /** Seconds since the epoch. */
  readonly startedAt: number
  readonly virtualBytes: number
  readonly openFiles: number
  readonly openFilesMax: number
}

export interface StoredKind {
  readonly group: string
  readonly plural: string
  readonly objects: number
}

export interface GaugeSources {
  readonly kubernetesVersion: KubernetesVersion
  readonly metrics: Metrics
  readonly stored?: (() => Iterable<StoredKind>) | undefined
  /** Absent in the simulator. */
  readonly usage?: (() => ProcessUsage) | undefined
  /** The store's size, or undefined if no replica reports it. */
  readonly storedBytes?: (() => Promise<number | undefined>) | undefined
  readonly lookup: Pick<Lookup, 'list'>
}

/** Returns a function that refreshes the gauges. Call it before each scrape. */
export function createGauges({ kubernetesVersion, metrics, stored, usage, storedBytes, lookup }: GaugeSources): () => Promise<void> {
  setBuildInfo(metrics, kubernetesVersion)
  const objects = stored && metrics.gauge('apiserver_resource_objects', 'Number of stored objects by resource.')
  const older =
    stored && metrics.gauge('apiserver_storage_objects', 'Number of stored objects by kind. Superseded by apiserver_resource_objects.')
  const size = storedBytes && metrics.gauge('apiserver_storage_size_bytes', 'Size of the storage database in bytes.')
  const unavailable = metrics.gauge('aggregator_unavailable_apiservice', 'APIServices which are marked as unavailable, by name.')
  // Replaces the per-thread process_* series of kernel/scrape.ts with those of the whole process.
  if (usage) metrics.onCollect('process', processGauges(metrics, usage))
  return async () => {
    for (const one of [objects, older, unavailable]) one?.reset()
    for (const { group, plural, objects: count } of stored?.() ?? []) {
      objects?.set(count, { group, resource: plural })
      older?.set(count, { resource: group === '' ? plural : `${plural}.${group}` })
    }
    for (const { metadata, status } of lookup.list<APIService>(apiServices)) {
      const isAvailable = status?.conditions?.some(({ type, status: state }) => type === 'Available' && state === 'True')
      unavailable.set(isAvailable ? 0 : 1, { name: metadata?.name ?? '' })
    }
    const bytes = await storedBytes?.()
    if (bytes !== undefined) size?.set(bytes, { storage_cluster_id: 'etcd-0' })
  }
}

export function setBuildInfo(metrics: Metrics, kubernetesVersion: KubernetesVersion): void {
  const { major, minor, gitVersion, gitCommit, gitTreeState, buildDate, goVersion, compiler, platform } = versionInfo(kubernetesVersion)
  metrics.gauge('kubernetes_build_info', 'Which build of Kubernetes this is; always 1.').set(1, {
    major,
    minor,
    git_version: gitVersion,
    git_commit: gitCommit,
    git_tree_state: gitTreeState,
    build_date: buildDate,
    go_version: goVersion,
    compiler,
    platform,
  })
}

function processGauges(metrics: Metrics, measure: () => ProcessUsage): () => void {
  const cpu = metrics.total('process_cpu_seconds_total', 'Total user and system CPU time spent in seconds.')
  const gauges: Readonly<Record<Exclude<keyof ProcessUsage, 'cpuSeconds'>, Gauge>> = {
    residentBytes: metrics.gauge('process_resident_memory_bytes', 'Resident memory size in bytes.'),
    virtualBytes: metrics.gauge('process_virtual_memory_bytes', 'Virtual memory size in bytes.'),
    startedAt: metrics.gauge('process_start_time_seconds', 'Start time of the process since the epoch in seconds.'),
    openFiles: metrics.gauge('process_open_fds', 'Number of open file descriptors.'),
    openFilesMax: metrics.gauge('process_max_fds', 'Maximum number of open file descriptors.'),
  }
  return () => {
    const usage = measure()
    cpu.set(usage.cpuSeconds)
    for (const [name, gauge] of Object.entries(gauges)) gauge.set(usage[name as keyof typeof gauges])
  }
}

/** The store's size, from the first replica that responds in time. */
export async function storedBytes(context: Context, replicas: readonly string[]): Promise<number | undefined> {
  for (const replica of replicas) {
    const status = context.actor<StoreProtocol>(replica).call('status', {}, { timeoutMs: statusMsMax })
    const bytes = await status.then(
      (found) => found.bytes,
      () => undefined,
    )
    if (bytes !== undefined) return bytes
  }
  return undefined
}
