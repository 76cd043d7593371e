/** Learns from client-go's work queue metrics whether a pass is still running. An operator need not serve them. */
import type { Clock } from '../base/clock.js'
import { formatDuration } from '../chaos/plan/duration.js'

/** By process and queue. */
type Counts = Map<string, { begun: number; ended: number }>

export interface QueueParts {
  readonly clock: Clock
  /** A pass that takes longer is taken for one that never ends. */
  readonly limitMs: number
  readonly notes: Set<string>
  /** By pid, the metrics of the operator's leading processes, in Prometheus' text format. */
  scrape(): Promise<ReadonlyMap<number, string>>
}

const sample = /^workqueue_(depth|queue_duration_seconds_count|work_duration_seconds_count)\{(?:.*,)?name="([^"]*)".*\} (\S+)/gm

export class WorkQueues {
  readonly #parts: QueueParts
  readonly #stuck = new Set<string>()

  constructor(parts: QueueParts) {
    this.#parts = parts
  }

  /**
   * Returns a test of whether any pass that is now queued or running has yet to end. Later passes do not count, because an operator that
   * retries a slow connection always has one.
   */
  async mark(): Promise<(() => Promise<boolean>) | undefined> {
    const { clock, limitMs, notes } = this.#parts
    const open = [...(await this.#read())].filter(([queue, { begun, ended }]) => begun > ended && !this.#stuck.has(queue))
    if (open.length === 0) return undefined
    const deadline = clock.monotonic() + limitMs
    return async () => {
      const now = await this.#read()
      const pending = open.filter(([queue, { begun }]) => (now.get(queue)?.ended ?? begun) < begun)
      if (pending.length === 0 || clock.monotonic() < deadline) return pending.length > 0
      for (const [queue] of pending) this.#stuck.add(queue)
      notes.add(
        `The operator's work queue metrics showed a pass that did not end within ${formatDuration(limitMs)} (--timeout), so hunt went on.`,
      )
      return false
    }
  }

  async #read(): Promise<Counts> {
    const counts: Counts = new Map()
    for (const [pid, text] of await this.#parts.scrape())
      for (const [, metric, name, value] of text.matchAll(sample)) {
        const queue = counts.get(`${pid} ${name}`) ?? { begun: 0, ended: 0 }
        queue[metric === 'work_duration_seconds_count' ? 'ended' : 'begun'] += Number(value)
        counts.set(`${pid} ${name}`, queue)
      }
    return counts
  }
}
