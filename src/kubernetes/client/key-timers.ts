/** The delayed keys of a work queue. Each key has at most one timer: the earliest. */
import { assert } from '../../base/assert.js'
import { asHeartbeat, type Clock, type Timer, type TimerPurpose } from '../../base/clock.js'
import type { Task } from '../../kernel/activity.js'

/** Timers stop while a laptop sleeps, so a long delay is compared with the wall clock this often. */
const wallCheckMs = 30_000

export interface Delay {
  readonly delayMs: number
  readonly purpose: TimerPurpose
  readonly isRetry?: boolean
}

interface Scheduled extends Delay {
  readonly at: number
}

export class KeyTimers {
  readonly #clock: Clock
  readonly #timers = new Map<string, Scheduled & { readonly timer: Timer }>()
  /** The earliest delay that was asked for since each key was last processed. */
  readonly #wanted = new Map<string, Scheduled>()
  /** The keys whose timer is reported although it has been superseded. */
  readonly #kept = new Set<string>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  set(key: string, delay: Delay, fire: () => void): void {
    const { delayMs } = delay
    const clock = this.#clock
    const at = clock.monotonic() + delayMs
    if (at < (this.#wanted.get(key)?.at ?? Number.POSITIVE_INFINITY)) this.#wanted.set(key, { ...delay, at })
    const known = this.#timers.get(key)
    assert(this.#wanted.has(key) || !Number.isFinite(at), 'the barrier learns of every delay')
    if (known && known.at <= at) return
    known?.timer.cancel()
    const wallAt = clock.now() + delayMs
    const wait = (ms: number): void => {
      const check = (): void => {
        assert(Object.is(this.#timers.get(key)?.at, at), 'a timer that was replaced or cleared does not fire')
        const left = ms > wallCheckMs ? Math.min(at - clock.monotonic(), wallAt - clock.now()) : 0
        if (left > 0) return wait(left)
        this.#timers.delete(key)
        this.supersede(key)
        fire()
      }
      // tasks() reports it.
      this.#timers.set(key, { ...delay, at, timer: clock.after(Math.min(ms, wallCheckMs), check, asHeartbeat) })
    }
    wait(delayMs)
    assert(this.#wanted.size <= this.#timers.size && this.#kept.size <= this.#timers.size, 'only keys with a timer are reported')
  }

  has(key: string): boolean {
    return this.#timers.has(key)
  }

  /** Call it when the key is processed. Its timer still fires, but is expected to find nothing to do. */
  supersede(key: string): void {
    this.#wanted.delete(key)
    this.#kept.delete(key)
  }

  /** Reports the key's timer, if it has one, until the key is next processed. */
  keepReporting(key: string): void {
    if (this.#timers.has(key)) this.#kept.add(key)
  }

  tasks(): Task[] {
    const now = this.#clock.monotonic()
    const until = (at: number): number => Math.max(0, Math.ceil(at - now))
    return [...this.#timers].flatMap(([key, pending]): Task | [] => {
      const wanted = this.#wanted.get(key)
      const isKept = this.#kept.has(key)
      if (!wanted) return isKept ? { kind: 'check', what: `reconciling ${key}`, inMs: until(pending.at) } : []
      const { kind, what, dueAt = isKept ? pending.at : nextEffectAt(wanted, pending) } = wanted.purpose
      return kind === 'heartbeat' ? [] : { kind, what, inMs: until(dueAt), isRetry: wanted.isRetry }
    })
  }

  clear(): void {
    for (const { timer } of this.#timers.values()) timer.cancel()
    this.#timers.clear()
    this.#wanted.clear()
    this.#kept.clear()
  }
}

/** An earlier timer that is still pending brings a retry or a periodic reconcile forward. A deadline stays where it is. */
function nextEffectAt(wanted: Scheduled, pending: Scheduled): number {
  return wanted.isRetry || pending.isRetry || wanted.delayMs === pending.delayMs ? pending.at : wanted.at
}
