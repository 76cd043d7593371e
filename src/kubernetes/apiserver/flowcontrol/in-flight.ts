/** Counts read-only and mutating requests in flight. The gauge reports the peak since the last scrape. */
import type { Metrics } from '../../../base/metrics.js'

export type InFlightKind = 'readOnly' | 'mutating'

export interface InFlight {
  count(kind: InFlightKind): number
  enter(kind: InFlightKind): void
  leave(kind: InFlightKind): void
  /** Publishes the peak and resets it. */
  gauge(): void
}

const reading: ReadonlySet<string> = new Set(['get', 'list', 'watch'])

export function kindOfVerb(verb: string): InFlightKind {
  return reading.has(verb) ? 'readOnly' : 'mutating'
}

export function createInFlight(metrics: Metrics): InFlight {
  const help = 'Maximal number of currently used inflight request limit of this apiserver per request kind in last second.'
  const current = metrics.gauge('apiserver_current_inflight_requests', help)
  const kinds = { readOnly: { now: 0, most: 0 }, mutating: { now: 0, most: 0 } }
  return {
    count: (kind) => kinds[kind].now,
    enter(kind) {
      const one = kinds[kind]
      one.now++
      one.most = Math.max(one.most, one.now)
    },
    leave: (kind) => void kinds[kind].now--,
    gauge() {
      for (const [name, one] of Object.entries(kinds)) {
        current.set(one.most, { request_kind: name })
        one.most = one.now
      }
    },
  }
}
