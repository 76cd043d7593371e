/** The proxy's Prometheus metrics, with kube-proxy's names and buckets (pkg/proxy/metrics). */

import { exponentialBuckets, type Metrics } from '../../../base/metrics.js'
import type { Context } from '../../../kernel/context.js'
import { parseTime } from '../../api/meta/time.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'

const triggerTimeAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time'
const prefix = 'kubeproxy_sync_proxy_rules_'
const family = { ip_family: 'IPv4' }

const linear = (first: number, step: number, count: number): number[] => Array.from({ length: count }, (_, i) => first + i * step)
const programmingBuckets = [0.25, 0.5, ...linear(1, 1, 59), ...linear(60, 5, 12), ...linear(120, 30, 7)]
const syncBuckets = exponentialBuckets(0.001, 2, 15)

const triggerOf = (slice: EndpointSlice | undefined): string | undefined => slice?.metadata.annotations?.[triggerTimeAnnotation]

export class ProxyMetrics {
  readonly #context: Context
  readonly #metrics: Metrics
  readonly #startedAt: number
  /** The numbers of changes that the informers have delivered (`#seen`), and that the proxy's rules include (`#applied`). */
  readonly #seen = { service: 0, endpoint: 0 }
  #applied = { service: 0, endpoint: 0 }
  #queuedAt: number | undefined
  /** The trigger times of the endpoint changes that the rules do not include yet, oldest first. */
  readonly #triggers: number[] = []

  constructor(context: Context) {
    const { metrics } = context
    this.#context = context
    this.#metrics = metrics
    this.#startedAt = context.clock.now()
    metrics.onCollect('proxy', () => {
      for (const kind of ['service', 'endpoint'] as const) {
        metrics.total(`${prefix}${kind}_changes_total`, `Changes of ${kind}s.`).set(this.#seen[kind])
        const pending = metrics.gauge(`${prefix}${kind}_changes_pending`, `Changes of ${kind}s that are not in force yet.`)
        pending.set(this.#seen[kind] - this.#applied[kind])
      }
      if (this.#queuedAt !== undefined)
        metrics.gauge(`${prefix}last_queued_timestamp_seconds`, 'When a change was last seen.').set(this.#queuedAt / 1000, family)
      this.#programming()
    })
  }

  /** The handler for the informer of Services. */
  readonly services = {
    add: () => this.#changed('service'),
    update: () => this.#changed('service'),
    delete: () => this.#changed('service'),
  }

  /** The handler for the informer of EndpointSlices. */
  readonly slices = {
    add: (slice: EndpointSlice) => this.#sliceChanged(undefined, slice),
    update: (old: EndpointSlice, slice: EndpointSlice) => this.#sliceChanged(old, slice),
    delete: () => this.#changed('endpoint'),
  }

  /** Starts timing one sync of the rules. Call it before reading the caches, and call the returned function once the rules are applied. */
  beginSync(): () => void {
    const { clock, steadyClock } = this.#context
    const startedAt = steadyClock.monotonic()
    const seen = { ...this.#seen }
    const last = this.#triggers.length
    return () => {
      const now = clock.now()
      this.#applied = seen
      this.#metrics
        .histogram(`${prefix}duration_seconds`, 'Time taken to compute and apply the rules.', syncBuckets)
        .observe((steadyClock.monotonic() - startedAt) / 1000, family)
      this.#metrics.gauge(`${prefix}last_timestamp_seconds`, 'When the rules were last applied.').set(now / 1000, family)
      for (const at of this.#triggers.splice(0, last)) this.#programming().observe(Math.max(0, now - at) / 1000)
    }
  }

  #programming() {
    const help = 'Time from a change of a pod or Service until it is in force on this node.'
    return this.#metrics.histogram('kubeproxy_network_programming_duration_seconds', help, programmingBuckets).series(family)
  }

  #changed(kind: 'service' | 'endpoint'): void {
    this.#seen[kind]++
    this.#queuedAt = this.#context.clock.now()
  }

  #sliceChanged(old: EndpointSlice | undefined, slice: EndpointSlice): void {
    this.#changed('endpoint')
    const trigger = triggerOf(slice)
    if (trigger === undefined || trigger === triggerOf(old)) return
    // A change from before this proxy started says nothing about its speed.
    const at = parseTime(trigger) ?? 0
    if (at > this.#startedAt) this.#triggers.push(at)
  }
}
