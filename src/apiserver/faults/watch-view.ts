/**
 * One watch as its client is to see it: events held back, late, left out, or the watch cut. Order is kept: an event that
 * is held holds those behind it. While no fault means the watch, its batches are handed on as they come.
 */
import { expired } from '../../api/meta/status.js'
import type { Timer } from '../../base/clock.js'
import { Feed, later, over } from '../../base/feed.js'
import type { Context } from '../../kernel/context.js'
import type { ServedEvent } from '../pipeline/request.js'
import type { Positions } from './positions.js'
import type { ApiSpec, Turns } from './selector.js'

type Batch = readonly ServedEvent[]

export interface WatchViewOptions {
  readonly inner: Feed<Batch>
  readonly context: Context
  /** The faults in force that mean this watch. */
  readonly specs: () => readonly ApiSpec[]
  readonly positions: Positions
  readonly turns: Turns
  readonly hit: (id: string) => void
  /** Breaks the connection. */
  readonly abort: () => void
  readonly ended: () => void
}

interface Held {
  readonly event: ServedEvent
  readonly arrivedAt: number
}

export class WatchView extends Feed<Batch> {
  readonly #options: WatchViewOptions
  readonly #openedAt: number
  #specs: readonly ApiSpec[]
  /** Cuts that have been decided on: by id, whether this watch is one that they hit. */
  readonly #cuts = new Map<string, boolean>()
  #held: Held[] = []
  #told = 0
  #innerDone = false
  #wake: () => void = () => {}
  #timer: Timer | undefined

  constructor(options: WatchViewOptions) {
    super()
    this.#options = options
    this.#specs = options.specs()
    this.#openedAt = options.context.clock.monotonic()
    for (const spec of this.#specs) if (spec.type === 'watch-cut' || spec.type === 'past') this.#cuts.set(spec.id, false)
  }

  /** The faults in force are others than before. */
  changed(): void {
    const before = this.#specs.length
    this.#specs = this.#options.specs()
    if (before > 0 || this.#specs.length > 0) this.#wake()
  }

  take(wake: () => void): Batch | typeof later | typeof over {
    this.#timer?.cancel()
    const next = this.#next(wake)
    if (next === later) this.#wake = wake
    else if (next !== over) this.#told += next.length
    return next
  }

  close(): void {
    this.#timer?.cancel()
    this.#options.ended()
    this.#options.inner.close()
  }

  #next(wake: () => void): Batch | typeof later | typeof over {
    const { inner, context } = this.#options
    for (;;) {
      if (this.#specs.length === 0 && this.#held.length === 0 && !this.#innerDone) return inner.take(wake)
      if (this.#isCut()) {
        this.#options.abort()
        return over
      }
      const ready = this.#ready()
      if (ready.length > 0) return ready
      if (this.#innerDone && this.#held.length === 0) return over
      const next = this.#innerDone ? later : inner.take(wake)
      if (next === later) {
        const delay = this.#dueInMs()
        if (delay !== undefined) this.#timer = context.clock.after(delay, wake)
        return later
      }
      if (next === over) this.#innerDone = true
      else for (const event of next) if (!this.#isHidden(event)) this.#held.push({ event, arrivedAt: context.clock.monotonic() })
    }
  }

  #isHidden({ type, served }: ServedEvent): boolean {
    for (const spec of this.#specs) {
      const hides =
        (spec.type === 'bookmark-withheld' && type === 'BOOKMARK' && !served.object.metadata?.annotations?.['k8s.io/initial-events-end']) ||
        (spec.type === 'hidden' && type !== 'BOOKMARK' && spec.events.includes(type))
      if (!hides || !this.#options.turns.take(spec)) continue
      this.#options.hit(spec.id)
      return true
    }
    return false
  }

  /** Takes what may be told now. */
  #ready(): ServedEvent[] {
    const ready: ServedEvent[] = []
    for (let head = this.#held[0]; head && this.#waitMs(head) === 0; head = this.#held[0]) {
      ready.push(head.event)
      this.#held.shift()
    }
    return ready
  }

  /** How long an event is still held; undefined: until a fault is healed. */
  #waitMs({ event, arrivedAt }: Held): number | undefined {
    let wait = 0
    for (const spec of this.#specs) {
      if (spec.type === 'lagging') {
        const left = arrivedAt + spec.lagMs - this.#options.context.clock.monotonic()
        if (left <= 0) continue
        this.#options.hit(spec.id)
        wait = Math.max(wait, left)
      } else if (spec.type === 'frozen') {
        const at = this.#options.positions.of(spec)
        if (at === undefined || Number(event.served.object.metadata?.resourceVersion ?? 0) <= at) continue
        this.#options.hit(spec.id)
        return undefined
      }
    }
    return wait
  }

  #dueInMs(): number | undefined {
    const waits = this.#held[0] ? [this.#waitMs(this.#held[0])] : []
    for (const spec of this.#specs)
      if (spec.type === 'watch-cut' && spec.afterMs !== undefined)
        waits.push(this.#openedAt + spec.afterMs - this.#options.context.clock.monotonic())
    const due = waits.filter((wait) => wait !== undefined && wait > 0) as number[]
    return due.length > 0 ? Math.min(...due) : undefined
  }

  /** Whether the watch breaks now. Throws the 410 of a view of the past. */
  #isCut(): boolean {
    const { turns, hit, context } = this.#options
    for (const spec of this.#specs) {
      if (spec.type !== 'watch-cut' && spec.type !== 'past') continue
      if (!this.#cuts.has(spec.id)) {
        // It was open when the fault began.
        this.#cuts.set(spec.id, false)
        if (!turns.take(spec)) continue
        hit(spec.id)
        if (spec.type === 'past') throw expired('too old resource version: the watch was sent to the past')
        return true
      }
      if (spec.type === 'past') continue
      const after =
        (spec.afterMs !== undefined && context.clock.monotonic() - this.#openedAt >= spec.afterMs) || this.#hasTold(spec.afterEvents)
      if (!after || !turns.take(spec)) continue
      hit(spec.id)
      return true
    }
    return false
  }

  #hasTold(events: number | undefined): boolean {
    return events !== undefined && this.#told >= events
  }
}
