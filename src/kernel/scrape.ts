/** Reading another actor's metrics. The kernel handles this call for every behaviour. It never activates a dormant actor. */
import type { Metrics, MetricsSnapshot } from '../base/metrics.js'
import type { Context } from './context.js'
import type { OwnUsage } from './platform.js'
import type { Protocol } from './protocol.js'

export const scrapeMethod = 'kernel.metrics'

export interface Scraped {
  /** The counters start at zero in each incarnation. */
  readonly incarnation: number
  readonly metrics: MetricsSnapshot
}

interface ScrapeProtocol extends Protocol {
  calls: { [scrapeMethod]: { params: Record<string, never>; result: Scraped } }
}

/** An actor that reports the metrics of a group, as the activator does for the controllers. */
export interface GroupMetricsProtocol extends Protocol {
  calls: { metrics: { params: Record<string, never>; result: MetricsSnapshot } }
}

/** Well below Prometheus's default timeout of 10 seconds, because a scrape can pass through two actors. */
export const scrapeTimeoutMs = 3_000

export function scrape(context: Pick<Context, 'actor'>, name: string): Promise<Scraped> {
  return context.actor<ScrapeProtocol>(name).call(scrapeMethod, {}, { timeoutMs: scrapeTimeoutMs })
}

export const scrapeSelf = ({ self, metrics }: Pick<Context, 'self' | 'metrics'>): Scraped => ({
  incarnation: self.incarnation,
  metrics: metrics.snapshot(),
})

/** Adds Prometheus's standard process metrics. They describe the actor's thread, where upstream's describe the component's process. */
export function collectUsage(metrics: Metrics, usage: () => OwnUsage): void {
  metrics.onCollect('process', () => {
    const { cpuSeconds, residentBytes, startedAt } = usage()
    if (cpuSeconds !== undefined) metrics.total('process_cpu_seconds_total', 'User and system CPU time in seconds.').set(cpuSeconds)
    metrics.gauge('process_resident_memory_bytes', 'Resident memory in bytes.').set(residentBytes)
    metrics.gauge('process_start_time_seconds', 'Start time in seconds since the epoch.').set(startedAt)
  })
}
