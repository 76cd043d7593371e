/** The events of a run, and how long each actor took to recover. */
import type { Clock } from '../base/clock.js'
import type { ActorEvent } from './fault-target.js'
import type { ChaosEvent } from './result.js'

type Unstamped<E> = E extends unknown ? Omit<E, 'atMs'> : never

export class EventLog {
  readonly events: ChaosEvent[] = []
  readonly recoveries: { actor: string; atMs: number; ms?: number; reason: string }[] = []
  /** The start of the run, on the monotonic clock. */
  readonly began: number
  readonly #clock: Clock
  readonly #onEvent: (event: ChaosEvent) => void

  constructor(clock: Clock, onEvent: (event: ChaosEvent) => void) {
    this.#clock = clock
    this.#onEvent = onEvent
    this.began = clock.monotonic()
  }

  /** Milliseconds since the start of the run. */
  now(): number {
    return Math.round((this.#clock.monotonic() - this.began) * 10) / 10
  }

  emit(event: Unstamped<ChaosEvent>): void {
    const stamped = { atMs: this.now(), ...event } as ChaosEvent
    this.events.push(stamped)
    this.#onEvent(stamped)
  }

  recordActor({ type, actor, reason }: ActorEvent): void {
    this.emit({ type: 'actor', event: type, actor, ...(reason === undefined ? {} : { reason }) })
    const open = this.recoveries.findLast((recovery) => recovery.actor === actor && recovery.ms === undefined)
    // A failed restart extends the open outage instead of starting a new one.
    if (type === 'ended' && !open) this.recoveries.push({ actor, atMs: this.now(), reason: reason ?? '' })
    if (type === 'running' && open) open.ms = Math.round((this.now() - open.atMs) * 10) / 10
  }
}
