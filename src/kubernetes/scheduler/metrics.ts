/** The Prometheus metrics of the scheduler's main loop, with kube-scheduler's names and buckets (pkg/scheduler/metrics). */
import { exponentialBuckets } from '../../base/metrics.js'
import type { Context } from '../../kernel/context.js'
import type { QueuedPod, SchedulingQueue } from './queue.js'

const results = ['scheduled', 'unschedulable', 'error'] as const
/** Pods with this many attempts or more share one label value, '15+'. */
const attemptsLabelMax = 15
const cycleBuckets = exponentialBuckets(0.001, 2, 15)

export interface SchedulerMetrics {
  /** Records the time taken to choose a node. */
  decided(elapsedMs: number): void
  /** Records the end of the pod's current attempt. The result is 'scheduled' only once the pod is bound. */
  attempted(entry: QueuedPod, result: (typeof results)[number]): void
}

export function createSchedulerMetrics({ metrics, clock }: Context, queue: SchedulingQueue, profiles: readonly string[]): SchedulerMetrics {
  const attempts = metrics.counter('scheduler_schedule_attempts_total', 'Attempts to schedule a pod, by result.')
  const attemptSeconds = metrics.histogram(
    'scheduler_scheduling_attempt_duration_seconds',
    'Duration of an attempt, including binding.',
    cycleBuckets,
  )
  const algorithm = metrics
    .histogram('scheduler_scheduling_algorithm_duration_seconds', 'Time taken to choose a node.', cycleBuckets)
    .series({})
  const podSeconds = metrics.histogram(
    'scheduler_pod_scheduling_sli_duration_seconds',
    'Time from when a pod could first be scheduled until it was bound.',
    exponentialBuckets(0.01, 2, 20),
  )
  const podAttempts = metrics
    .histogram('scheduler_pod_scheduling_attempts', 'Attempts that a bound pod needed.', [1, 2, 4, 8, 16])
    .series({})
  const pending = metrics.gauge('scheduler_pending_pods', 'Pending pods, by queue.')
  metrics.onCollect('scheduler', () => {
    const { inFlight: _, ...sizes } = queue.sizes()
    for (const [name, size] of Object.entries(sizes)) pending.set(size, { queue: name })
    // A series that starts at zero lets rate() see its first increase.
    podSeconds.series({ attempts: '1' })
    for (const profile of profiles)
      for (const result of results) {
        attempts.add(0, { profile, result })
        attemptSeconds.series({ profile, result })
      }
  })
  return {
    decided: (elapsedMs) => algorithm.observe(elapsedMs / 1000),
    attempted(entry, result) {
      const now = clock.monotonic()
      const labels = { profile: entry.pod.pod.spec?.schedulerName ?? 'default-scheduler', result }
      attempts.add(1, labels)
      attemptSeconds.observe((now - entry.attemptedAt) / 1000, labels)
      if (result !== 'scheduled') return
      podAttempts.observe(entry.attempts)
      const label = entry.attempts < attemptsLabelMax ? String(entry.attempts) : `${attemptsLabelMax}+`
      podSeconds.observe((now - (entry.firstActiveAt ?? entry.attemptedAt)) / 1000, { attempts: label })
    },
  }
}
