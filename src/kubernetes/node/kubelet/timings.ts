/** The series of /metrics that time the kubelet's work (pkg/kubelet/metrics). A simulated node has only those for pod starts and lists. */

import { codeOf } from '../../../base/errors.js'
import { defaultBuckets, exponentialBuckets } from '../../../base/metrics.js'
import type { Context } from '../../../kernel/context.js'
import type { PersistentVolume, Volume } from '../../api/types/core-v1.js'
import type { Runtime } from '../runtime/runtime.js'
import type { KubeletParts } from './parts.js'

const podStartBuckets = [0.5, 1, 2, 3, 4, 5, 6, 8, 10, 20, 30, 45, 60, 120, 180, 240, 300, 360, 480, 600, 900, 1200, 1800, 2700, 3600]
const operationBuckets = exponentialBuckets(0.005, 2.5, 14)

const operationTypes = {
  pullImage: 'pull_image',
  runSandbox: 'run_podsandbox',
  stopSandbox: 'stop_podsandbox',
  removeSandbox: 'remove_podsandbox',
  createContainer: 'create_container',
  startContainer: 'start_container',
  updateContainer: 'update_container',
  stopContainer: 'stop_container',
  removeContainer: 'remove_container',
  execSync: 'exec_sync',
  list: 'list_containers',
} as const

const durationHistogram = ({ metrics }: Context, name: string, help: string, buckets = defaultBuckets) =>
  metrics.histogram(name, help, buckets)

/** `arrivedAt` is the monotonic time at which the kubelet first saw the pod. */
export function observePodStart(context: Context, arrivedAt: number): void {
  const durations = durationHistogram(
    context,
    'kubelet_pod_start_duration_seconds',
    'Time from seeing a pod until it runs',
    podStartBuckets,
  )
  durations.observe((context.clock.monotonic() - arrivedAt) / 1000)
}

/** Records a period in which a pod's worker had actions in progress, which upstream calls a sync of the pod. */
export function observePodWork({ context, config }: KubeletParts, operation: 'create' | 'sync' | 'kill', startedAt: number): void {
  if (config.runtime === 'sim') return
  const durations = durationHistogram(context, 'kubelet_pod_worker_duration_seconds', 'Duration of syncing a pod')
  durations.observe((context.steadyClock.monotonic() - startedAt) / 1000, { operation_type: operation })
}

const mountBuckets = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 15, 25, 50, 120, 300, 600]
/** The plugins that are not named as the field of their source. */
const irregularPlugins: Readonly<Record<string, string>> = {
  configMap: 'configmap',
  downwardAPI: 'downward-api',
  emptyDir: 'empty-dir',
  gitRepo: 'git-repo',
  hostPath: 'host-path',
  local: 'local-volume',
}
const sources = [...Object.keys(irregularPlugins), 'secret', 'projected', 'nfs', 'image']

/** The name of upstream's plugin for a volume. It is 'n/a', as there, while the plugin is unknown. */
export function volumePluginOf(volume: Volume, persistent: PersistentVolume | undefined): string {
  const spec = persistent?.spec ?? volume
  if (spec.csi) return `kubernetes.io/csi:${spec.csi.driver}`
  const source = sources.find((field) => field in spec)
  return source ? `kubernetes.io/${irregularPlugins[source] ?? source}` : 'n/a'
}

/** Records the set-up or the refresh of one volume. */
export function observeMount(
  { context, config }: KubeletParts,
  plugin: string,
  startedAt: number,
  status: 'success' | 'fail-unknown',
): void {
  if (config.runtime === 'sim') return
  const labels = { operation_name: 'volume_mount', volume_plugin: plugin, status, migrated: 'false' }
  const durations = durationHistogram(context, 'storage_operation_duration_seconds', 'Duration of storage operations', mountBuckets)
  durations.observe((context.steadyClock.monotonic() - startedAt) / 1000, labels)
}

/** Times the periodic list of the runtime, which upstream calls PLEG. */
export function timeRelists<T>(context: Context, relist: () => Promise<T>): () => Promise<T> {
  const durations = durationHistogram(context, 'kubelet_pleg_relist_duration_seconds', 'Duration of listing the runtime')
  const intervals = durationHistogram(context, 'kubelet_pleg_relist_interval_seconds', 'Time between lists of the runtime')
  let last: number | undefined
  return () => {
    const startedAt = context.clock.monotonic()
    if (last !== undefined) intervals.observe((startedAt - last) / 1000)
    last = startedAt
    return relist().finally(() => durations.observe((context.clock.monotonic() - startedAt) / 1000))
  }
}

/** Counts and times the runtime's operations. */
export function withOperationMetrics(runtime: Runtime, context: Context): Runtime {
  const { clock, metrics } = context
  const calls = metrics.counter('kubelet_runtime_operations_total', 'Runtime operations')
  const errors = metrics.counter('kubelet_runtime_operations_errors_total', 'Runtime operations that failed')
  const durations = durationHistogram(
    context,
    'kubelet_runtime_operations_duration_seconds',
    'Duration of runtime operations',
    operationBuckets,
  )
  const timed = Object.entries(operationTypes).map(([method, type]) => {
    const call = runtime[method as keyof typeof operationTypes] as (...parameters: unknown[]) => Promise<unknown>
    const labels = { operation_type: type }
    errors.add(0, labels)
    const run = async (...parameters: unknown[]) => {
      const startedAt = clock.monotonic()
      try {
        return await call(...parameters)
      } catch (error) {
        // The kubelet also pulls with the policy Never to learn whether an image is present.
        if (codeOf(error) !== 'ErrImageNeverPull') errors.add(1, labels)
        throw error
      } finally {
        calls.add(1, labels)
        durations.observe((clock.monotonic() - startedAt) / 1000, labels)
      }
    }
    return [method, run]
  })
  return { ...runtime, ...Object.fromEntries(timed) }
}
