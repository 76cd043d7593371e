/** The delayed keys of a work queue. Each key has at most one timer: the earliest. */
import { asHeartbeat, type Clock, type Timer, type TimerPurpose } from '../base/clock.js'
import type { Task } from '../kernel/activity.js'

/** Timers stop while a laptop sleeps, so a long delay is compared with the wall clock this often. */
const wallCheckMs = 30_000

export class KeyTimers {
  readonly #clock: Clock
  readonly #timers = new Map<string, { readonly at: number; readonly timer: Timer }>()
  /** The earliest delay that was asked for since each key was last processed. A timer from before that will find nothing to do. */
  readonly #wanted = new Map<string, { readonly at: number; readonly purpose: TimerPurpose }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  set(key: string, delayMs: number, purpose: TimerPurpose, fire: () => void): void {
    const clock = this.#clock
    const at = clock.monotonic() + delayMs
    if (at < (this.#wanted.get(key)?.at ?? Number.POSITIVE_INFINITY)) this.#wanted.set(key, { at, purpose })
    const known = this.#timers.get(key)
    if (known && known.at <= at) return
    known?.timer.cancel()
    const wallAt = clock.now() + delayMs
    const wait = (ms: number): void => {
      const check = (): void => {
        const left = ms > wallCheckMs ? Math.min(at - clock.monotonic(), wallAt - clock.now()) : 0
        if (left > 0) return wait(left)
        this.#timers.delete(key)
        this.#wanted.delete(key)
        fire()
      }
      // tasks() reports it.
      this.#timers.set(key, { at, timer: clock.after(Math.min(ms, wallCheckMs), check, asHeartbeat) })
    }
    wait(delayMs)
  }

  /** Call it when the key is processed. Its timer still fires, but is no longer reported. */
  supersede(key: string): void {
    this.#wanted.delete(key)
  }

  tasks(): Task[] {
    const now = this.#clock.monotonic()
    return [...this.#wanted.values()].flatMap(({ at, purpose: { kind, what } }) =>
      kind === 'heartbeat' ? [] : { kind, what, inMs: Math.max(0, Math.ceil(at - now)) },
    )
  }

  clear(): void {
    for (const { timer } of this.#timers.values()) timer.cancel()
    this.#timers.clear()
    this.#wanted.clear()
  }
}
