/** Follows the timers that successive barriers report, to tell those that may still change something from those that only repeat. */
import type { PendingTimer } from '../../../kubernetes/client/barrier.js'

/** A poll may be counting down to something. This outlasts Kubernetes' waits of five minutes, such as an autoscaler's. */
const quietMsMax = 330_000
/** A fast poll is observed for about this many periods instead. */
const periodsMax = 330
const firingsMin = 2

export interface WatchedTimer {
  /** The actor and the purpose. */
  readonly name: string
  readonly dueAt: number
  /** Whether it is still worth waiting for. */
  readonly isOpen: boolean
  /** Whether it was set after the first barrier, and has had too little time since the last change to show that it is harmless. */
  readonly followsChange: boolean
}

interface Sightings {
  readonly firstAt: number
  dueAt: number
  firings: number
  periodMs: number
}

export class TimerWatch {
  /** What was seen of each timer since the last change. */
  readonly #sightings = new Map<string, Sightings>()
  #changedAt = 0
  #quietSince: number | undefined
  #firstDueAt: ReadonlyMap<string, number> | undefined

  /** `timers` are in order of their delay. */
  update(timers: readonly PendingTimer[], now: number, changedAt: number): WatchedTimer[] {
    if (this.#quietSince === undefined || changedAt !== this.#changedAt) {
      this.#sightings.clear()
      this.#changedAt = changedAt
      this.#quietSince = now
    }
    const quietSince = this.#quietSince
    const earliest = new Map(timers.toReversed().map(({ actor, what, inMs }) => [`${actor}: ${what}`, now + inMs]))
    const firstDueAt = (this.#firstDueAt ??= earliest)
    return [...earliest].toReversed().map(([name, dueAt]) => {
      const { firstAt, firings, periodMs } = this.#sight(name, dueAt, now)
      const isSoon = dueAt <= quietSince + Math.min(quietMsMax, periodsMax * periodMs)
      // A CronJob's pods bring timers with new names for ever.
      const isUntried = firings < firingsMin && firstAt <= quietSince + quietMsMax
      const isOriginal = (firstDueAt.get(name) ?? 0) > now
      return {
        name,
        dueAt,
        isOpen: isSoon || isUntried,
        followsChange: !isOriginal && (isSoon || (firings === 0 && firstAt === quietSince)),
      }
    })
  }

  #sight(name: string, dueAt: number, now: number): Sightings {
    const known = this.#sightings.get(name) ?? { firstAt: now, dueAt, firings: 0, periodMs: 0 }
    this.#sightings.set(name, known)
    if (known.dueAt < now) known.firings++
    known.dueAt = dueAt
    known.periodMs = Math.max(known.periodMs, dueAt - now)
    return known
  }
}
