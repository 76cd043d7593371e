/**
 * Sums the metrics of all controllers, as one kube-controller-manager would report them. A controller's counters are lost when its thread
 * ends, so the activator (the actor that starts controllers on demand) keeps the last values of each run, or incarnation. The totals never
 * decrease while the activator runs.
 */
import { createMetrics, type MetricsSnapshot, sumSnapshots } from '../../../../base/metrics.js'
import { createQueueMetrics } from '../../../../base/queue-metrics.js'
import type { Context } from '../../../../kernel/context.js'
import { type Scraped, scrape } from '../../../../kernel/scrape.js'
import { queueNameOf } from '../queue-names.js'

const withoutGauges = (snapshot: MetricsSnapshot): MetricsSnapshot => snapshot.filter(({ type }) => type !== 'gauge')

export class ManagerMetrics {
  readonly #context: Context
  readonly #onDemand: readonly string[]
  /** The last report of each controller. */
  readonly #latest = new Map<string, Scraped>()
  /** The summed counters of the controllers' runs that have ended and been replaced. */
  #retired: MetricsSnapshot = []

  /** `onDemand` names the actors that may be dormant. */
  constructor(context: Context, onDemand: readonly string[]) {
    this.#context = context
    this.#onDemand = onDemand
  }

  record(name: string, report: Scraped): void {
    const before = this.#latest.get(name)
    if (before && before.incarnation > report.incarnation) return
    if (before && before.incarnation < report.incarnation) this.#retired = sumSnapshots([this.#retired, withoutGauges(before.metrics)])
    this.#latest.set(name, report)
  }

  /** Scrapes the running controllers, and returns the totals. A controller that does not respond contributes its last report. */
  async total(): Promise<MetricsSnapshot> {
    const context = this.#context
    const running = () => context.running().filter(({ role, name }) => role === 'controller' && name !== context.self.name)
    const reports = running().map(async ({ name }) => {
      const report = await scrape(context, name).catch(() => undefined)
      if (report) this.record(name, report)
    })
    await Promise.all(reports)
    const incarnations = new Map(running().map(({ name, incarnation }) => [name, incarnation]))
    const latest = [...this.#latest].map(([name, { incarnation, metrics }]) =>
      incarnations.get(name) === incarnation ? metrics.filter((one) => one.name !== 'process_start_time_seconds') : withoutGauges(metrics),
    )
    return sumSnapshots([context.metrics.snapshot(), this.#emptyQueues(), this.#retired, ...latest])
  }

  /**
   * Returns zero queue metrics for each controller, so that dormant ones appear too. On-demand add-ons are not controllers, and get none.
   */
  #emptyQueues(): MetricsSnapshot {
    const metrics = createMetrics()
    for (const name of this.#onDemand) if (name.endsWith('-controller')) createQueueMetrics(metrics, this.#context.clock, queueNameOf(name))
    return metrics.snapshot()
  }
}
