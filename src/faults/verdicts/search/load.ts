/** Measures the machine's CPU load, so that a search can decide whether to start one more run in parallel. */
import type { Clock } from '../../../base/clock.js'

export interface Machine {
  readonly cores: number
  readonly freeBytes: number
  /** The share of the cores' time that was unused since the last call. */
  idleShare(): number
}

const windowMs = 2_000
const idleShareMin = 0.25
/** The weight of the latest window in the moving average. A run can last minutes, so one quiet moment must not start another. */
const weight = 0.3

export class Load {
  readonly #machine: Machine
  readonly #clock: Clock
  #since: number | undefined
  #average = 0

  constructor(machine: Machine, clock: Clock) {
    this.#machine = machine
    this.#clock = clock
  }

  /**
   * Returns whether the machine is idle enough for another run. It is true at most once per window, so that the next measurement includes
   * the run that the caller starts. A measurement that spans three windows or more is too old, and gives false.
   */
  takeRoom(idleShareNeeded = idleShareMin): boolean {
    const now = this.#clock.monotonic()
    const ageMs = now - (this.#since ?? Number.NEGATIVE_INFINITY)
    if (ageMs < windowMs) return false
    this.#since = now
    const share = this.#machine.idleShare()
    this.#average += weight * (share - this.#average)
    return Math.min(share, this.#average) >= idleShareNeeded && ageMs < 3 * windowMs
  }
}

/**
 * Measures the average CPU cost of a job (one of a search's parallel workers), including the starts of its clusters. The current load can
 * understate that cost, because a fault makes clients wait.
 */
export class JobCost {
  readonly #machine: Machine
  readonly #clock: Clock
  #sampledAt: number | undefined
  #busyMs = 0
  #jobMs = 0

  constructor(machine: Machine, clock: Clock) {
    this.#machine = machine
    this.#clock = clock
  }

  /** `jobs` is how many jobs ran since the last call. Returns one job's average share of the cores since the first call. */
  sample(jobs: number): number {
    const now = this.#clock.monotonic()
    const elapsedMs = now - (this.#sampledAt ?? now)
    this.#sampledAt = now
    const idleShare = this.#machine.idleShare()
    if (elapsedMs > 0) this.#busyMs += elapsedMs * (1 - idleShare)
    this.#jobMs += elapsedMs * jobs
    return this.#jobMs > 0 ? this.#busyMs / this.#jobMs : 1
  }
}
