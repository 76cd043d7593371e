/**
 * Advancing the cluster's clock. Each actor's Context.clock runs ahead of its platform's by an offset that the host sets. The
 * kernel's own timers (call deadlines, heartbeats, the supervisor) use the platform's clock and are not affected.
 */
import type { Clock, Timer } from '../base/clock.js'
import { CodedError } from '../base/errors.js'
import type { Address } from './address.js'
import { unlessGone } from './fault-table.js'

/** Milliseconds by which now() is ahead, and by which monotonic() and timers are. Neither ever decreases. */
export interface ClockOffset {
  readonly wallMs: number
  readonly timersMs: number
}

type Named = Pick<Address, 'name' | 'role'>

/** 'timers': time passes for the actor, and its due timers fire. 'wall': only now() moves. 'none': nothing does. */
export type AdvancePolicy = (actor: Named) => 'timers' | 'wall' | 'none'

export interface ClockHost {
  /**
   * Advances the clocks of present and future incarnations. All wall clocks move before any timer fires. Resolves when every
   * responsive actor has its new time; due timers fire right after, in order, a periodic one once. Throws 'InvalidOption'.
   */
  advanceClock(ms: number, policy: AdvancePolicy): Promise<void>
}

interface Pending {
  readonly run: () => void
  readonly dueAt: number
  timer?: Timer
}

export class OffsetClock implements Clock {
  readonly #base: Clock
  readonly #pending = new Set<Pending>()
  #offset: ClockOffset = { wallMs: 0, timersMs: 0 }

  constructor(base: Clock) {
    this.#base = base
  }

  now(): number {
    return this.#base.now() + this.#offset.wallMs
  }

  monotonic(): number {
    return this.#base.monotonic() + this.#offset.timersMs
  }

  after(delayMs: number, run: () => void): Timer {
    const pending: Pending = { run, dueAt: this.monotonic() + delayMs }
    this.#pending.add(pending)
    this.#arm(pending, delayMs)
    return {
      cancel: () => {
        this.#pending.delete(pending)
        pending.timer?.cancel()
      },
    }
  }

  every(periodMs: number, run: () => void): Timer {
    const tick = (): void => {
      timer = this.after(periodMs, tick)
      run()
    }
    let timer = this.after(periodMs, tick)
    return { cancel: () => timer.cancel() }
  }

  #arm(pending: Pending, delayMs: number): void {
    pending.timer?.cancel()
    pending.timer = this.#base.after(delayMs, () => {
      this.#pending.delete(pending)
      pending.run()
    })
  }

  set(offset: ClockOffset): void {
    const movesTimers = offset.timersMs !== this.#offset.timersMs
    this.#offset = offset
    if (!movesTimers) return
    const now = this.monotonic()
    for (const pending of [...this.#pending].sort((a, b) => a.dueAt - b.dueAt)) this.#arm(pending, Math.max(0, pending.dueAt - now))
  }

  /** On a shared thread, a timer would keep its dead actor in memory. */
  cancelAll(): void {
    for (const { timer } of this.#pending) timer?.cancel()
    this.#pending.clear()
  }
}

interface ClockTarget {
  readonly address: Address
  setClockOffset(offset: ClockOffset): Promise<void>
}

/** A host's record of all advances. */
export interface ClockOffsets extends ClockHost {
  of(actor: Named): ClockOffset
}

export function createClockOffsets(targets: () => Iterable<ClockTarget>): ClockOffsets {
  const totals = new Map<AdvancePolicy, { wallMs: number; timersMs: number }>()
  function of(actor: Named): ClockOffset {
    const offset = { wallMs: 0, timersMs: 0 }
    for (const [policy, { wallMs, timersMs }] of totals) {
      const mode = policy(actor)
      if (mode !== 'none') offset.wallMs += wallMs
      if (mode === 'timers') offset.timersMs += timersMs
    }
    return offset
  }
  return {
    of,
    async advanceClock(ms, policy) {
      if (!Number.isSafeInteger(ms) || ms < 0)
        throw new CodedError('InvalidOption', `Cannot advance the clock by ${ms} ms: it must be a whole number, 0 or more`)
      const total = totals.get(policy) ?? { wallMs: 0, timersMs: 0 }
      totals.set(policy, total)
      for (const part of ['wallMs', 'timersMs'] as const) {
        total[part] += ms
        await Promise.all([...targets()].map((target) => target.setClockOffset(of(target.address)).catch(unlessGone)))
      }
    },
  }
}
