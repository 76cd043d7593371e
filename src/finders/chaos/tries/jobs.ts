/**
 * Runs the tries of a search on a JobPool, and reacts to overload. A try is one run of a generated plan. A pass under overload proves
 * little, so after an overloaded try that ran beside others, a side job ends and the first job waits for room.
 */
import type { Clock } from '../../../base/clock.js'
import type { SearchPlans } from '../../../faults/candidates/candidate.js'
import type { Plan } from '../../../faults/plan/plan.js'
import type { ChaosResult } from '../../../faults/result.js'
import { type Demand, JobPool } from '../../../faults/verdicts/search/job-pool.js'
import { type MachineLoad, watchOverload } from './overload.js'

export interface Job {
  /** Generates the plans for this job's cluster. It is called before each try, because pods can move between tries. */
  readonly plansFor: (base: Plan) => Promise<SearchPlans>
  /** Runs a plan. The run must be cancelled by the search's signal, by the search's deadline, and by `ofTry.signal`. */
  readonly run: (plan: Plan, title: string, ofTry?: { readonly number: number; readonly signal: AbortSignal }) => Promise<ChaosResult>
  /** Whether a command in the job's last run tried to reach the machine's network, which only the first job can reach. */
  readonly hasMissedNetwork?: () => boolean
  /** Stops the cluster of a side job. */
  readonly close?: () => Promise<void>
}

export interface SideJobs {
  /** The maximum number of jobs, including the first job. */
  readonly jobsMax: number
  /** Whether the user chose `jobsMax`. If so, jobs are opened without checking for room, until the machine has been overloaded once. */
  readonly isFixed: boolean
  readonly clock: Clock
  /** Whether the machine has room for one more job while `jobs` jobs are running. */
  hasRoom(jobs: number): boolean
  /** Opens a side job with its own cluster. Aborting the signal cancels the cluster's set-up. */
  open(signal: AbortSignal): Job
  /** Called when the search lowers its limit on jobs. */
  onLimit(jobsMax: number, reason: string): void
}

export interface Conditions {
  /** Whether another job was open at any time during the run. */
  readonly isParallel: boolean
  /** Whether the machine was overloaded during the run (see overload.ts). */
  readonly isOverloaded: boolean
}

/** The search calls each(). Within it, the work of a job calls run() for each try, and mayGoOn() between two tries. */
export class SearchJobs {
  readonly pool: JobPool<Job>
  readonly #first: Job
  readonly #side: SideJobs | undefined
  readonly #load: MachineLoad | undefined
  /** Whether jobs are opened without checking for room. */
  #isForced: boolean
  /** The number of side jobs that were ever opened. */
  #opened = 0
  /** The most jobs that were open at once in the current call of each(). */
  #peak = 1
  /** The jobs whose last try ran in parallel with other jobs and was overloaded. */
  readonly #overloaded = new Set<Job>()
  /** The jobs that were allowed to start but have not begun a run. The measured load does not include their cost yet. */
  readonly #starting = new Set<Job>()

  constructor(first: Job, side: SideJobs | undefined, load: MachineLoad | undefined) {
    this.#first = first
    this.#side = side
    this.#load = load
    this.#isForced = side?.isFixed === true
    this.pool = new JobPool(
      first,
      side && {
        clock: side.clock,
        jobsMax: side.jobsMax,
        keepsJobs: false,
        hasRoom: (jobs) => this.#isForced || side.hasRoom(jobs),
        open: async (_, signal) => {
          this.#opened++
          this.#peak = Math.max(this.#peak, this.pool.size + 1)
          return side.open(signal)
        },
        close: async (job) => job.close?.(),
      },
    )
  }

  get hasOpenedJobs(): boolean {
    return this.#peak > 1
  }

  /** As JobPool.each(). `demand` cannot hold back the number of jobs that the user chose. */
  async each(work: (job: Job) => Promise<void>, demand: Required<Demand>): Promise<void> {
    const start = (job: Job): Promise<void> => {
      this.#starting.add(job)
      return work(job)
    }
    const isHeldBack = (): boolean => this.#starting.size > 0 || this.#overloaded.size > 0 || (!this.#isForced && demand.isHeldBack())
    try {
      await this.pool.each(start, { isWanted: demand.isWanted, isHeldBack })
    } finally {
      this.#peak = 1
      this.#starting.clear()
      this.#overloaded.clear()
    }
  }

  /**
   * Runs a plan on a job, and reports the conditions of the run. `number` is given for a try. A run without a number, such as a control
   * run, is not aborted by the pool or by an overload.
   */
  async run(job: Job, plan: Plan, title: string, number?: number): Promise<Conditions & { readonly run: ChaosResult }> {
    this.#starting.delete(job)
    const beganBesideOthers = this.pool.size > 1
    const openedBefore = this.#opened
    const hasMetOthers = (): boolean => beganBesideOthers || this.#opened > openedBefore
    // An overloaded parallel try is aborted early, because its pass would not count and the time is needed to repeat it.
    const overload = new AbortController()
    const finish = this.#load && watchOverload(this.#load, hasMetOthers, () => overload.abort())
    const ofTry = number === undefined ? undefined : { number, signal: AbortSignal.any([this.pool.signal, overload.signal]) }
    let isOverloaded = false
    const run = await job.run(plan, title, ofTry).finally(() => {
      // A `contention` plan that runs alone never counts as overloaded: it fills the cores on purpose, and measures its own work.
      isOverloaded = finish?.() === true && (hasMetOthers() || !plan.contention)
    })
    const isParallel = hasMetOthers()
    if (isParallel && isOverloaded) {
      this.#overloaded.add(job)
      this.#isForced = false
    }
    return { run, isParallel, isOverloaded }
  }

  /** Resolves with whether the job should begin another try. After an overloaded try, the first job waits for room, and a side job ends. */
  async mayGoOn(job: Job): Promise<boolean> {
    const wasOverloaded = this.#overloaded.delete(job)
    if (wasOverloaded && job !== this.#first) return false
    if (wasOverloaded) {
      this.#starting.add(job)
      await this.pool.untilRoom(() => this.pool.size - 1)
    }
    return !this.pool.isDraining
  }

  /**
   * Drains the pool and lowers the limit on jobs for the next call of each(). If a problem persists, repeated calls lead to a single job.
   */
  reduce(reason: string, jobsMax = this.#peak - 1): void {
    this.pool.drain()
    if (this.pool.limitTo(jobsMax)) this.#side?.onLimit(jobsMax, reason)
  }
}
