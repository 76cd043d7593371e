/** Measures what a search or a single run exercised, as obligations: each declared fault, timer and property. */

import { type Obligation, outOfScope } from '../../../base/obligations.js'
import { shorten } from '../../../kernel/trace/value.js'
import { faultObligation, killObligation } from '../faults.js'
import { noHistory } from '../operations.js'
import { PropertyWatch } from '../properties.js'
import type { SystemDefinition } from '../types.js'
import { cached } from './cached.js'
import { isOwnSite } from './own-timers.js'
import { type FaultKind, faultKinds } from './protocol.js'

export const longestMsDefault = 1_000

/** What counts as each fault's effect, and why it may have none. Transition reports the effects. */
const effects: Readonly<Record<FaultKind, { readonly met: string; readonly unmet: string }>> = {
  drops: { met: 'a message was lost', unmet: 'no message between actors was lost' },
  duplicates: { met: 'the copy of a cast arrived', unmet: 'no cast between actors arrived twice' },
  reorders: { met: 'a message overtook a cast', unmet: 'no message overtook a cast of the same sender' },
  delays: { met: 'a message was late', unmet: 'no timer fired within longestMs of a message in flight' },
  partitions: { met: 'a message was cut off', unmet: 'no message met a partition' },
  crashes: { met: 'a running actor crashed', unmet: 'no crashable actor was crashed' },
}

const crashesListedMax = 10

/** A timer is 'abandoned' if a run waited for it up to the limit of steps. */
type TimerEvent = 'set' | 'fired' | 'cancelled' | 'abandoned'

/** One site, such as a helper function, can set both a heartbeat and an expiry. A timer stands for those up to this many times as long. */
const similarLength = 10

export class Evidence {
  readonly properties: PropertyWatch
  /** The kinds of fault that had their effect. */
  readonly acted = new Set<FaultKind>()
  /** The kinds of fault that had something to act on. */
  readonly possible = new Set<FaultKind>()
  /** The undeclared crashes that do not fail a run. */
  readonly crashes = new Set<string>()
  /** The runs whose recorded operations were checked. */
  histories = 0
  readonly #definition: SystemDefinition
  readonly #injected = new Map<string, number>()
  readonly #kills = new Map<string, number>()
  readonly #timers = new Map<string, { fired: number; cancelled: number; readonly longestMs: { fired: number; abandoned: number } }>()

  constructor(definition: SystemDefinition) {
    this.#definition = definition
    this.properties = new PropertyWatch(definition)
  }

  /** Records a kill() by the scenario. It has no hit if the actor was down. */
  killed(actor: string, hits: number): void {
    this.#kills.set(actor, (this.#kills.get(actor) ?? 0) + hits)
  }

  /** Records a fault of the scenario's, or its effect. */
  injected(description: string, hits: number): void {
    this.#injected.set(description, (this.#injected.get(description) ?? 0) + hits)
  }

  timer(site: string, event: TimerEvent, ms = 0): void {
    const seen = cached(this.#timers, site, () => ({ fired: 0, cancelled: 0, longestMs: { fired: 0, abandoned: 0 } }))
    if (event === 'fired') seen.fired++
    if (event === 'cancelled') seen.cancelled++
    if (event === 'fired' || event === 'abandoned') seen.longestMs[event] = Math.max(ms, seen.longestMs[event])
  }

  /** Whether no timer of this site has fired or been cancelled yet. */
  awaits(site: string): boolean {
    const counts = this.#timers.get(site)
    return counts !== undefined && counts.fired + counts.cancelled === 0
  }

  /** `excused` adds to the system's `faults.optional`. */
  obligations(excused: readonly string[] = []): Obligation[] {
    const { faults = {}, linearizable } = this.#definition
    const optional = new Set([...excused, ...(faults.optional ?? [])])
    const declared = faultKinds.filter((kind) => faults[kind])
    const longestMs = faults.longestMs ?? longestMsDefault
    return [
      ...this.properties.obligations(),
      ...(linearizable ? [{ measured: this.histories, met: 'Linearizability', unmet: noHistory }] : []),
      ...declared.map((kind) => ({
        measured: Number(this.acted.has(kind)),
        met: `faults.${kind}: ${effects[kind].met}`,
        unmet: `faults.${kind} never acted: ${effects[kind].unmet}`,
        optional: optional.has(kind),
      })),
      ...[...this.#kills].map(([actor, hits]) => ({ ...killObligation(actor, hits), optional: optional.has('scenario') })),
      ...[...this.#injected].map(([fault, hits]) => ({ ...faultObligation(fault, hits), optional: optional.has('scenario') })),
      ...[...this.crashes].slice(0, crashesListedMax).map((crash) => outOfScope(`Undeclared crash of ${crash}`)),
      ...this.#timerObligations(optional.has('timers')),
      ...(declared.length > 0
        ? [outOfScope(`Faults that last more than ${longestMs} ms, or start that long after the scenario while timers repeat (longestMs)`)]
        : []),
    ]
  }

  /** A timeout that is always cancelled in time is listed, but a correct system can have one. */
  #timerObligations(optional: boolean): Obligation[] {
    const ofUser = [...this.#timers].filter(([site]) => !isOwnSite(site))
    return ofUser.flatMap(([site, { fired, cancelled, longestMs }]) => {
      const timer = `Timer ${shorten(site.replace(/\s+/g, ' '), 100)}`
      const advice = "Shorten it, or add 'timers' to faults.optional"
      const isTooLong = fired + cancelled > 0 && longestMs.abandoned > similarLength * longestMs.fired
      return [
        { measured: fired + cancelled, unmet: `${timer} was still pending when every run ended. ${advice}`, optional },
        ...(isTooLong ? [{ measured: 0, unmet: `${timer} was once set for longer than a run can last. ${advice}`, optional }] : []),
        ...(fired + cancelled > 0 ? [{ measured: fired, met: `${timer} fired`, unmet: `${timer} never fired`, optional: true }] : []),
      ]
    })
  }
}
