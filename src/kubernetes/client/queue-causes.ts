/**
 * Decides which trigger explains each reconcile of a work queue's keys, for `troupe why`. A timer keeps the trigger of the reconcile that
 * first asked for its deadline. The event of a reconcile's own write, its echo, yields to the events of other writers.
 */
import type { Clock } from '../../base/clock.js'
import { type RankedTrigger, ranks, stronger } from './causes.js'

/** A reconcile computes its delay at some moment while it runs, so its deadline is known only as an interval of wall time. */
interface Deadline {
  readonly earliest: number
  readonly latest: number
  readonly delayMs: number
  /** Whether the same delay was requested before, as in polling. */
  readonly isPeriodic: boolean
  readonly origin: RankedTrigger | undefined
}

interface Reconcile {
  readonly trigger: RankedTrigger | undefined
  readonly startedAt: number
  /** The triggers that arrive meanwhile. They are ranked at the end, because an echo can overtake the response to its write. */
  readonly arrived: RankedTrigger[]
  keepsDeadlines: boolean
}

const roundingMs = 2
const deadlinesMax = 8
const eventsMax = 2048

export class QueueCauses {
  readonly #clock: Clock
  readonly #next = new Map<string, RankedTrigger>()
  readonly #running = new Map<string, Reconcile>()
  /** Each key's deadlines, the nearest last. A reconcile requests only its nearest, and returns to the others later. */
  readonly #deadlines = new Map<string, readonly Deadline[]>()
  /** The key whose reconcile wrote each recent resourceVersion, in two generations. */
  #written = new Map<string, string>()
  #writtenBefore = new Map<string, string>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Offers a trigger for the key's next reconcile. */
  offer(key: string, offered: RankedTrigger | undefined): void {
    if (!offered) return
    const arrived = this.#running.get(key)?.arrived
    if (arrived && arrived.length < eventsMax) {
      arrived.push(offered)
      return
    }
    const version = (offered.trigger.type === 'event' && offered.trigger.source?.resourceVersion) || ''
    const isEcho = (this.#written.get(version) ?? this.#writtenBefore.get(version)) === key
    this.#next.set(key, stronger(this.#next.get(key), isEcho ? { ...offered, rank: Math.min(offered.rank, ranks.echo) } : offered))
  }

  begin(key: string): void {
    this.#running.set(key, { trigger: this.#next.get(key), startedAt: this.#clock.now(), arrived: [], keepsDeadlines: false })
    this.#next.delete(key)
  }

  /** The trigger of the key's running reconcile. */
  current(key: string): RankedTrigger | undefined {
    return this.#running.get(key)?.trigger
  }

  wrote(key: string, resourceVersion: string): void {
    if (this.#written.size === eventsMax) [this.#writtenBefore, this.#written] = [this.#written, new Map()]
    this.#written.set(resourceVersion, key)
  }

  /** Passes the trigger of a reconcile that did not do its work on to the next. */
  repeat(key: string, type?: 'retry'): void {
    const running = this.#running.get(key)
    if (!running) return
    running.keepsDeadlines = true
    const { trigger } = running
    if (trigger) running.arrived.unshift(type ? { ...trigger, trigger: { ...trigger.trigger, type } } : trigger)
  }

  end(key: string): void {
    const running = this.#running.get(key)
    this.#running.delete(key)
    if (!running?.keepsDeadlines) this.#deadlines.delete(key)
    for (const trigger of running?.arrived ?? []) this.offer(key, trigger)
  }

  /** Notes a request for a timer. `cause` becomes the timer's origin only if the deadline is new. */
  setDeadline(key: string, delayMs: number, cause: RankedTrigger | undefined): void {
    const running = this.#running.get(key)
    if (running) running.keepsDeadlines = true
    const now = this.#clock.now()
    const earliest = Math.min(running?.startedAt ?? now, now) + delayMs - roundingMs
    const latest = now + delayMs + roundingMs
    const known = this.#deadlines.get(key) ?? []
    const nearest = known.at(-1)
    const isPeriodic = nearest?.delayMs === delayMs
    // Every reconcile moves a periodic timer, so only a new request takes it over.
    const same = isPeriodic
      ? cause?.rank !== ranks.request && nearest
      : known.find((one) => one.earliest <= latest && earliest <= one.latest)
    const later = known.filter((one) => one.earliest > latest).slice(0, deadlinesMax)
    this.#deadlines.set(key, [...later, { earliest, latest, delayMs, isPeriodic, origin: same ? same.origin : cause }])
  }

  /** The trigger of the key's timer, which has fired. `setBy` is used if the key no longer has a deadline. */
  fired(key: string, setBy: RankedTrigger | undefined): RankedTrigger {
    const deadline = this.#deadlines.get(key)?.at(-1)
    const source = (deadline ? deadline.origin : setBy)?.trigger.source
    const isDue = deadline && !deadline.isPeriodic && deadline.earliest <= this.#clock.now()
    return { trigger: { type: 'timer', ...(source && { source }) }, rank: isDue ? ranks.deadline : ranks.poll }
  }
}
