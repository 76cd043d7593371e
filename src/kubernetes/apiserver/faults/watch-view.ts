/**
 * Applies faults to one watch: it holds back, delays or drops events, or cuts the watch. Order is preserved, so a held event also holds all
 * later ones. While no fault matches the watch, batches pass through unchanged.
 */

import type { Timer } from '../../../base/clock.js'
import { Feed, later, over } from '../../../base/feed.js'
import type { Context } from '../../../kernel/context.js'
import { expired } from '../../api/meta/status.js'
import type { ServedEvent } from '../pipeline/request.js'
import type { Positions } from './positions.js'
import type { ApiSpec, HitCounter } from './selector.js'

type Batch = readonly ServedEvent[]

export interface WatchViewOptions {
  readonly inner: Feed<Batch>
  readonly context: Context
  /** The active faults that match this watch. */
  readonly specs: () => readonly ApiSpec[]
  readonly positions: Positions
  readonly turns: HitCounter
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
  /** The IDs of the `watch-cut` and `past` faults that this watch has already seen. Any other started while it was open. */
  readonly #cuts = new Map<string, boolean>()
  #held: Held[] = []
  #sent = 0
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

  /** Call this when the set of active faults changes. */
  changed(): void {
    const before = this.#specs.length
    this.#specs = this.#options.specs()
    // Another run of the same plan uses the same ids.
    for (const id of this.#cuts.keys()) if (!this.#specs.some((spec) => spec.id === id)) this.#cuts.delete(id)
    if (before > 0 || this.#specs.length > 0) this.#wake()
  }

  take(wake: () => void): Batch | typeof later | typeof over {
    this.#timer?.cancel()
    const next = this.#next(wake)
    if (next === later) this.#wake = wake
    else if (next !== over) this.#sent += next.length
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
      else for (const event of next) if (!this.#isHidden(event)) this.#hold(event)
    }
  }

  #hold(event: ServedEvent): void {
    this.#held.push({ event, arrivedAt: this.#options.context.clock.monotonic() })
    if (event.type === 'BOOKMARK') return
    for (const spec of this.#specs) if (spec.type === 'lagging' || this.#isFrozenOut(spec, event)) this.#options.hit(spec.id)
  }

  #isFrozenOut(spec: ApiSpec, { served }: ServedEvent): boolean {
    const at = spec.type === 'frozen' ? this.#options.positions.of(spec) : undefined
    return at !== undefined && Number(served.object.metadata?.resourceVersion ?? 0) > at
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

  /** Dequeues the events that can be sent now. */
  #ready(): ServedEvent[] {
    const ready: ServedEvent[] = []
    for (let head = this.#held[0]; head && this.#waitMs(head) === 0; head = this.#held[0]) {
      ready.push(head.event)
      this.#held.shift()
    }
    return ready
  }

  /** The remaining delay of an event, or undefined if it is held until a fault is healed. */
  #waitMs({ event, arrivedAt }: Held): number | undefined {
    let wait = 0
    for (const spec of this.#specs) {
      if (this.#isFrozenOut(spec, event)) return undefined
      if (spec.type === 'lagging') wait = Math.max(wait, arrivedAt + spec.lagMs - this.#options.context.clock.monotonic())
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

  /** Whether to cut the watch now. Throws 410 for a `past` fault. */
  #isCut(): boolean {
    const { turns, hit, context } = this.#options
    for (const spec of this.#specs) {
      if (spec.type !== 'watch-cut' && spec.type !== 'past') continue
      if (!this.#cuts.has(spec.id)) {
        // The watch was already open when the fault started.
        this.#cuts.set(spec.id, false)
        if (!turns.take(spec)) continue
        hit(spec.id)
        if (spec.type === 'past') throw expired('too old resource version: the watch was sent to the past')
        return true
      }
      if (spec.type === 'past') continue
      const after =
        (spec.afterMs !== undefined && context.clock.monotonic() - this.#openedAt >= spec.afterMs) || this.#hasSent(spec.afterEvents)
      if (!after || !turns.take(spec)) continue
      hit(spec.id)
      return true
    }
    return false
  }

  #hasSent(events: number | undefined): boolean {
    return events !== undefined && this.#sent >= events
  }
}
