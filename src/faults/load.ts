/** Keeps a run's time apart from the time that an overloaded machine takes from it. Load may slow a run, but must not decide it. */
import type { Clock, Timer } from '../base/clock.js'

/** How many times longer work takes than on an idle machine, at least 1. */
export type Slowdown = () => number

const tickMs = 250
/** A tick this late means that the process did not run at all. */
const stallMs = 1_000

export class LoadMeter {
  readonly #clock: Clock
  readonly #slowdown: Slowdown | undefined
  readonly #timer: Timer | undefined
  #lastMs: number
  #stalledMs = 0
  #lostMs = 0

  /** Without `slowdown`, as in the simulator, no time is ever lost. */
  constructor(clock: Clock, slowdown: Slowdown | undefined) {
    this.#clock = clock
    this.#slowdown = slowdown
    this.#lastMs = clock.monotonic()
    this.#timer = slowdown && clock.every(tickMs, () => this.#sample())
  }

  slowdown(): number {
    return this.#slowdown?.() ?? 1
  }

  stalledMs(): number {
    this.#sample()
    return this.#stalledMs
  }

  /** Monotonic time without the stalls. */
  awakeMs(): number {
    return this.#sample() - this.#stalledMs
  }

  /** Monotonic time in which an idle machine would have done the same work. */
  workMs(): number {
    return this.awakeMs() - this.#lostMs
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #sample(): number {
    const now = this.#clock.monotonic()
    const passedMs = now - this.#lastMs
    this.#lastMs = now
    if (this.#slowdown && passedMs > stallMs) this.#stalledMs += passedMs - tickMs
    else this.#lostMs += passedMs * (1 - 1 / this.slowdown())
    return now
  }
}

/** Load does not explain this long a time without any progress. */
const patienceMs = 15_000

/** A time limit. Between isLate() and isOver(), load may be the cause of the delay. */
export class Deadline {
  readonly #meter: LoadMeter
  readonly #awakeMs: number
  readonly #workMs: number
  #progressMs = 0

  constructor(meter: LoadMeter, limitMs: number) {
    this.#meter = meter
    this.#awakeMs = meter.awakeMs() + limitMs
    this.#workMs = meter.workMs() + limitMs
  }

  leftMs(): number {
    return Math.max(0, this.#awakeMs - this.#meter.awakeMs())
  }

  isLate(): boolean {
    return this.leftMs() === 0
  }

  isOver(): boolean {
    return this.#meter.workMs() >= this.#workMs || this.#meter.awakeMs() >= Math.max(this.#awakeMs, this.#progressMs) + patienceMs
  }

  noteProgress(): void {
    this.#progressMs = this.#meter.awakeMs()
  }
}
