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

/** A job is assumed to need at least this much memory. */
const jobBytesMin = 512 * 2 ** 20
/** The share of all cores' time that the jobs may use. The rest is kept for bursts, such as the start of a cluster. */
const busyShareMax = 0.9

/**
 * Decides whether one more job fits on the machine, by assuming that it costs as much as the average job so far. A search creates it before
 * its first cluster starts, so that the memory of that job is measured too. Its pool then calls hasRoom() whenever it wants another job.
 */
export class JobRoom {
  readonly #freeBytesNow: () => number
  readonly #freeBytesAtStart: number
  /** The memory that all jobs may use. Unlike the free memory, it respects the limit of a container. */
  readonly #bytesMax: number
  readonly #load: Load
  readonly #cost: JobCost

  /** Each result of `readMachine` must have its own interval for idleShare(). */
  constructor(readMachine: () => Machine, freeBytesNow: () => number, clock: Clock) {
    const machine = readMachine()
    this.#freeBytesNow = freeBytesNow
    this.#freeBytesAtStart = freeBytesNow()
    this.#bytesMax = machine.freeBytes
    this.#load = new Load(machine, clock)
    this.#cost = new JobCost(readMachine(), clock)
  }

  /** True only if the memory, the average load and the current load all leave room beside the `jobs` that are running. */
  hasRoom(jobs: number): boolean {
    // Both measurements of the load are made at each call, so that neither misses an interval.
    const fitsOnAverage = (jobs + 1) * this.#cost.sample(jobs) <= busyShareMax
    const fitsNow = this.#load.takeRoom(idleShareForNextJob(jobs))
    return fitsOnAverage && fitsNow && this.#fitsInMemory(jobs)
  }

  #fitsInMemory(jobs: number): boolean {
    const usedBytes = this.#freeBytesAtStart - this.#freeBytesNow()
    const jobBytes = Math.max(jobBytesMin, usedBytes / jobs)
    const jobsWithNextAndReserve = jobs + 2
    return jobsWithNextAndReserve * jobBytes <= this.#bytesMax
  }
}

/**
 * The idle share that shows room for a further job. With it, the jobs may use `busyShareMax` of the cores in equal parts. So the running
 * jobs must use no more than their parts: one job may use 45%, and 55% must be idle.
 */
function idleShareForNextJob(jobs: number): number {
  const sharePerJob = busyShareMax / (jobs + 1)
  const shareOfRunningJobs = jobs * sharePerJob
  return 1 - shareOfRunningJobs
}
