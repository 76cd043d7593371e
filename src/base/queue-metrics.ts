/** The series of client-go's work queues (component-base/metrics/prometheus/workqueue), for one named queue. */
import type { Clock } from './clock.js'
import { exponentialBuckets, type Metrics } from './metrics.js'

export interface QueueMetrics {
  /** A key that is already waiting is not counted again. */
  added(key: string): void
  started(key: string): void
  finished(key: string): void
  /** Counts a key that is added with a delay, whether or not it has failed. */
  delayed(): void
  /** Forgets the keys of a queue that has shut down. */
  clear(): void
}

const secondsBuckets = exponentialBuckets(1e-8, 10, 10)

/** Creates the metrics of one queue. If an earlier queue had the same name, its counters continue instead of starting from 0. */
export function createQueueMetrics(metrics: Metrics, clock: Pick<Clock, 'monotonic'>, name: string): QueueMetrics {
  const labels = { name }
  const counter = (suffix: string, help: string) => metrics.counter(`workqueue_${suffix}`, help).series(labels)
  const histogram = (suffix: string, help: string) => metrics.histogram(`workqueue_${suffix}`, help, secondsBuckets).series(labels)
  const adds = counter('adds_total', 'Keys added to the queue.')
  const retries = counter('retries_total', 'Keys added to the queue with a delay.')
  const waits = histogram('queue_duration_seconds', 'Time for which a key waited in the queue.')
  const work = histogram('work_duration_seconds', 'Time taken to process a key.')
  const addedAt = new Map<string, number>()
  const startedAt = new Map<string, number>()
  const secondsSince = (at: number): number => (clock.monotonic() - at) / 1000

  metrics.onCollect(`workqueue ${name}`, () => {
    const set = (suffix: string, help: string, value: number) => metrics.gauge(`workqueue_${suffix}`, help).set(value, labels)
    let total = 0
    let longest = 0
    for (const at of startedAt.values()) {
      const seconds = secondsSince(at)
      total += seconds
      longest = Math.max(longest, seconds)
    }
    set('depth', 'Keys that wait in the queue.', addedAt.size)
    set('unfinished_work_seconds', 'Time spent so far on the keys that are being processed.', total)
    set('longest_running_processor_seconds', 'Time spent so far on the oldest key that is being processed.', longest)
    adds.add(0)
    retries.add(0)
  })
  return {
    added(key) {
      if (addedAt.has(key)) return
      addedAt.set(key, clock.monotonic())
      adds.add()
    },
    started(key) {
      const now = clock.monotonic()
      waits.observe((now - (addedAt.get(key) ?? now)) / 1000)
      addedAt.delete(key)
      startedAt.set(key, now)
    },
    finished(key) {
      const at = startedAt.get(key)
      if (at !== undefined) work.observe(secondsSince(at))
      startedAt.delete(key)
    },
    delayed: () => retries.add(),
    clear() {
      addedAt.clear()
      startedAt.clear()
    },
  }
}
