/**
 * Runs the tries of a search in parallel. A try is one run of a generated plan, and a job runs one try at a time on its own cluster. The
 * first job always exists. Side jobs are opened while the machine has room for them.
 *
 * During a call of each(), the pool is in one of three states. Each call begins in the first state again.
 * - Running: side jobs are opened one at a time, up to `#jobsMax`, but not while any job is in `#starting` or `#overloaded`.
 * - Draining (`#draining` is aborted): current tries finish, but no try begins and no job is opened. The pool drains after reduce(), or
 *   when the first job's work has ended.
 * - Cancelled (`#cancelled` is aborted too): current tries are aborted. The pool is cancelled by cancel(), or when a job throws.
 *
 * Two changes outlast each(). `#jobsMax` only decreases. `#isForced`, which opens jobs without checking for room because the user chose
 * their number, becomes false at the first overload of a parallel try.
 */
import { type Clock, sleep } from '../../../base/clock.js'
import type { OfferedPlans } from '../../../faults/candidates/candidate.js'
import type { Plan } from '../../../faults/plan/plan.js'
import type { ChaosResult } from '../../../faults/result.js'
import { type MachineLoad, watchOverload } from './overload.js'

export interface Job {
  /** Generates the plans for this job's cluster. It is called before each try, because pods can move between tries. */
  readonly plansFor: (base: Plan) => Promise<OfferedPlans>
  /** Runs a plan. The run must be cancelled by the search's signal, by the search's deadline, and by `ofTry.signal`. */
  readonly run: (plan: Plan, title: string, ofTry?: { readonly number: number; readonly signal: AbortSignal }) => Promise<ChaosResult>
  /** Whether a command in the job's last run tried to reach the machine's network, which only the first job can reach. */
  readonly hasMissedNetwork?: () => boolean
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
  open(signal: AbortSignal): Job & { close(): Promise<void> }
  /** Called when the search lowers its limit on jobs. */
  onLimit(jobsMax: number, reason: string): void
}

export interface Conditions {
  /** Whether another job was open at any time during the run. */
  readonly isParallel: boolean
  /** Whether the machine was overloaded during the run (see overload.ts). */
  readonly isOverloaded: boolean
}

export interface Demand {
  /** Once this is false, no further job is opened. */
  isWanted(): boolean
  /** While this is true, opening a further job is postponed, unless the user chose the number of jobs. */
  isHeldBack(): boolean
}

const pollMs = 250

export class JobPool {
  readonly #first: Job
  readonly #side: SideJobs | undefined
  readonly #load: MachineLoad | undefined
  #jobsMax: number
  #isForced: boolean
  /** `#open` counts the jobs that are open now, and `#opened` all jobs that were ever opened. Both include the first job. */
  #open = 1
  #opened = 1
  /** The most jobs that were open at once in the current call of each(). */
  #peak = 1
  /** The jobs whose last try ran in parallel with other jobs and was overloaded. */
  readonly #overloaded = new Set<Job>()
  /** The jobs that were allowed to start but have not begun a run. The measured load does not include their cost yet. */
  readonly #starting = new Set<Job>()
  #draining = new AbortController()
  #cancelled = new AbortController()

  constructor(first: Job, side: SideJobs | undefined, load: MachineLoad | undefined) {
    this.#load = load
    this.#first = first
    this.#side = side
    this.#jobsMax = side?.jobsMax ?? 1
    this.#isForced = side?.isFixed === true
  }

  get hasOpenedJobs(): boolean {
    return this.#peak > 1
  }

  /** Whether the jobs must end after their current tries. */
  get isDraining(): boolean {
    return this.#draining.signal.aborted
  }

  /** Aborted when the current tries must end at once. */
  get signal(): AbortSignal {
    return this.#cancelled.signal
  }

  /**
   * Calls `work` with the first job, and with each side job that is opened while `demand` wants more and the machine has room. It settles
   * when all calls have ended and the side jobs are closed. If any call rejects, it cancels the pool and rejects with the first error.
   */
  async each(work: (job: Job) => Promise<void>, demand: Demand): Promise<void> {
    this.#draining = new AbortController()
    this.#cancelled = new AbortController()
    const errors: unknown[] = []
    const fail = (error: unknown): void => {
      errors.push(error)
      this.cancel()
    }
    const start = (job: Job): Promise<void> => {
      this.#starting.add(job)
      return work(job).catch(fail)
    }
    const working = [start(this.#first).then(() => this.#draining.abort())]
    while (this.#side && (await this.#untilRoom(this.#side, demand))) {
      const job = this.#side.open(this.signal)
      this.#peak = Math.max(this.#peak, ++this.#open)
      this.#opened++
      const closed = start(job).then(() => job.close().catch(fail))
      working.push(closed.then(() => void this.#open--))
    }
    await Promise.all(working)
    this.#peak = 1
    this.#starting.clear()
    this.#overloaded.clear()
    if (errors.length > 0) throw errors[0]
  }

  /**
   * Runs a plan on a job, and reports the conditions of the run. `number` is given for a try. A run without a number, such as a control
   * run, is not aborted by cancel() or by an overload.
   */
  async run(job: Job, plan: Plan, title: string, number?: number): Promise<Conditions & { readonly run: ChaosResult }> {
    this.#starting.delete(job)
    const open = this.#open
    const opened = this.#opened
    const hasMetOthers = (): boolean => open > 1 || this.#opened > opened
    // An overloaded parallel try is aborted early, because its pass would not count and the time is needed to repeat it.
    const overload = new AbortController()
    const finish = this.#load && watchOverload(this.#load, hasMetOthers, () => overload.abort())
    const ofTry = number === undefined ? undefined : { number, signal: AbortSignal.any([this.signal, overload.signal]) }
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
    const side = this.#side
    if (!side || !this.#overloaded.has(job)) return !this.isDraining
    while (job === this.#first && !this.isDraining && this.#open > 1 && !side.hasRoom(this.#open - 1)) await sleep(side.clock, pollMs)
    this.#overloaded.delete(job)
    if (job === this.#first) this.#starting.add(job)
    return job === this.#first && !this.isDraining
  }

  /**
   * Drains the pool and lowers the limit on jobs for the next call of each(). If a problem persists, repeated calls lead to a single job.
   */
  reduce(reason: string, jobsMax = this.#peak - 1): void {
    this.#draining.abort()
    if (jobsMax >= this.#jobsMax) return
    this.#jobsMax = jobsMax
    this.#side?.onLimit(jobsMax, reason)
  }

  /** Aborts the current tries. From now on, only the first job is used. */
  cancel(): void {
    this.#jobsMax = 1
    this.#draining.abort()
    this.#cancelled.abort()
  }

  /** Waits until another side job may be opened, and resolves with true. Resolves with false once no further job is needed or allowed. */
  async #untilRoom(side: SideJobs, demand: Demand): Promise<boolean> {
    while (!this.isDraining && this.#jobsMax > 1 && demand.isWanted()) {
      const mayOpen = this.#open < this.#jobsMax && this.#starting.size === 0 && this.#overloaded.size === 0
      if (mayOpen && (this.#isForced || (side.hasRoom(this.#open) && !demand.isHeldBack()))) return true
      await sleep(side.clock, pollMs, this.#draining.signal).catch(() => {})
    }
    return false
  }
}
