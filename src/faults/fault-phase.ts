/** The part of a run in which faults are injected. Its end wakes everything that sleeps in it. */
import type { Clock } from '../base/clock.js'

export class FaultPhase {
  readonly #clock: Clock
  readonly #end = new AbortController()
  readonly #sleepers = new Set<() => void>()
  readonly signal: AbortSignal = this.#end.signal
  readonly #early = new AbortController()
  /** Aborted by endEarly(), even after the phase. Operations outlast the phase, but not this. */
  readonly abandoned: AbortSignal = this.#early.signal
  endedEarly = false

  constructor(clock: Clock) {
    this.#clock = clock
    this.signal.addEventListener('abort', () => {
      for (const wake of [...this.#sleepers]) wake()
    })
  }

  get ended(): boolean {
    return this.signal.aborted
  }

  end(): void {
    this.#end.abort()
  }

  endEarly(): void {
    this.endedEarly ||= !this.ended
    this.#early.abort()
    this.end()
  }

  /** Sleeps for `ms`, or until the phase ends. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.ended) return resolve()
      const timer = Number.isFinite(ms) ? this.#clock.after(ms, () => wake()) : undefined
      const wake = (): void => {
        timer?.cancel()
        this.#sleepers.delete(wake)
        resolve()
      }
      this.#sleepers.add(wake)
    })
  }
}
