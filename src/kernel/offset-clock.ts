/**
 * Advancing the cluster's clock. Each actor's Context.clock runs ahead of its platform's by an offset that the host sets. The
 * kernel's own timers (call deadlines, heartbeats, the supervisor) use the platform's clock and are not affected.
 */
import { asHeartbeat, type Clock, type Timer, type TimerPurpose } from '../base/clock.js'

/** Milliseconds by which now() is ahead, and by which monotonic() and timers are. Neither ever decreases. */
export interface ClockOffset {
  readonly wallMs: number
  readonly timersMs: number
}

export interface PendingTimer {
  readonly delayMs: number
  readonly dueAt: number
  readonly purpose: TimerPurpose | undefined
}

interface Pending extends PendingTimer {
  readonly run: () => void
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

  pending(): Iterable<PendingTimer> {
    return this.#pending
  }

  after(delayMs: number, run: () => void, purpose?: TimerPurpose): Timer {
    const pending: Pending = { run, delayMs, purpose, dueAt: this.monotonic() + delayMs }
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
      timer = this.after(periodMs, tick, asHeartbeat)
      run()
    }
    let timer = this.after(periodMs, tick, asHeartbeat)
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
