/**
 * The time budget of a search. No new try (one run with a fault) starts once the budget is spent. After a grace period, `deadline` aborts
 * the tries that are still running.
 */
import type { Clock, Timer } from '../../../base/clock.js'
import type { SearchLimits } from './loop.js'

const graceMs = 10_000
/** With a very short budget, a search still gets this long for its set-up and its first result. */
const firstResultMs = 60_000
/** The deadline is polled, because a budget can be longer than the longest timer. */
const pollMs = 250

export class Budget implements SearchLimits {
  readonly #deadline = new AbortController()
  readonly deadline: AbortSignal = this.#deadline.signal
  readonly #clock: Clock
  readonly #budgetMs: number
  readonly #began: number
  readonly #timer: Timer
  #hasResult = false

  /** Call stop() when the search has ended. */
  constructor(clock: Clock, budgetMs: number) {
    this.#clock = clock
    this.#budgetMs = budgetMs
    this.#began = clock.monotonic()
    this.#timer = clock.every(pollMs, () => {
      if (this.leftMs() <= -graceMs && (this.#hasResult || this.spentMs() >= firstResultMs)) this.#deadline.abort()
    })
  }

  spentMs(): number {
    return this.#clock.monotonic() - this.#began
  }

  leftMs(): number {
    return this.#budgetMs - this.spentMs()
  }

  readonly isOutOfTime = (): boolean => this.leftMs() <= 0

  readonly onFirstResult = (): void => {
    this.#hasResult = true
  }

  stop(): void {
    this.#timer.cancel()
  }
}
