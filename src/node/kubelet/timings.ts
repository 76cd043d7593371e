/** The series of /metrics that time the kubelet's work (pkg/kubelet/metrics). */
import { codeOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { Runtime } from '../runtime/runtime.js'

/** Prometheus's default buckets, and more for image pulls. */
const secondsBuckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 600]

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

const durationHistogram = ({ metrics }: Context, name: string, help: string) => metrics.histogram(name, help, secondsBuckets)

/** `arrivedAt` is the monotonic time at which the kubelet first saw the pod. */
export function observePodStart(context: Context, arrivedAt: number): void {
  const durations = durationHistogram(context, 'kubelet_pod_start_duration_seconds', 'Time from seeing a pod until it runs')
  durations.observe((context.clock.monotonic() - arrivedAt) / 1000)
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
  const durations = durationHistogram(context, 'kubelet_runtime_operations_duration_seconds', 'Duration of runtime operations')
  const timed = Object.entries(operationTypes).map(([method, type]) => {
    const call = runtime[method as keyof typeof operationTypes] as (...parameters: unknown[]) => Promise<unknown>
    const labels = { operation_type: type }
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
