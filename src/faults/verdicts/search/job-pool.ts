/**
 * The jobs of a chaos search or a hunt. A job has its own cluster, and makes one try at a time. The first job belongs to the search, which
 * opens and closes it. The pool opens and closes the side jobs, which are all others.
 *
 * The search calls the pool in this order:
 * 1. Optionally add() or lend(), to open side jobs before it knows all of its work.
 * 2. each(), once for each phase of its work. Between two tries, a job can call untilRoom() to give way to the others.
 * 3. close(), unless each() has already closed the side jobs.
 *
 * During a call of each(), the pool is in one of three states. Each call begins in the first state again.
 * - Running: side jobs are opened one at a time, up to `jobsMax`.
 * - Draining: no job is opened or waits for room. The pool drains after drain(), or when the first job's work has ended.
 * - Cancelled: it drains, `signal` is aborted, and `jobsMax` stays 1. The pool is cancelled by cancel(), or by an error.
 */
import { defined } from '../../../base/assert.js'
import { type Clock, sleep } from '../../../base/clock.js'

interface SideJobOptions<Job> {
  readonly clock: Clock
  /** The most jobs that may be open at once, including the first. */
  readonly jobsMax: number
  /** Whether a side job stays open for the next call of each(). Otherwise it is closed as soon as its work ends. */
  readonly keepsJobs: boolean
  /** Whether the machine has room for one more try while `busyJobs` jobs are working. */
  hasRoom(busyJobs: number): boolean
  /**
   * Opens a side job. `number` is the lowest from 2 that no other job has. Resolves with undefined if the job failed to start, but the
   * search can go on without it.
   */
  open(number: number, signal: AbortSignal): Promise<Job | undefined>
  close(job: Job): Promise<void>
}

/** Tells each() whether the remaining work is worth a further job. */
export interface Demand {
  /** Once this is false, this call of each() opens no further job. */
  isWanted(): boolean
  /** While this is true, opening a further job is postponed. */
  isHeldBack?(): boolean
}

type Work<Job> = (job: Job) => Promise<void>

interface Opened<Job> {
  readonly job: Job
  readonly number: number
}

const pollMs = 250

export class JobPool<Job> {
  readonly #first: Job
  readonly #sideOptions: SideJobOptions<Job> | undefined
  /** The side jobs that are open or opening, by number. A job that failed to open keeps its number, so that it is not tried again. */
  readonly #slots = new Map<number, Promise<Job | undefined>>()
  /** The side jobs that each() gives work to, with their numbers. */
  readonly #ready = new Map<Job, number>()
  /** For each lent job, a promise of the job that resolves when its early work has ended. */
  #lent: Promise<Opened<Job> | undefined>[] = []
  #jobsMax: number
  /** The number of jobs that wait in untilRoom(). They get room before a new job does. */
  #waiting = 0
  #draining = new AbortController()
  #cancelled = new AbortController()

  /** Without `options`, the pool has only the first job. */
  constructor(first: Job, options?: SideJobOptions<Job>) {
    this.#first = first
    this.#sideOptions = options
    this.#jobsMax = options?.jobsMax ?? 1
  }

  get #options(): SideJobOptions<Job> {
    return defined(this.#sideOptions, 'a pool with side jobs has options for them')
  }

  /** The first job and the open side jobs, apart from those that are still lent. */
  get jobs(): readonly [Job, ...Job[]] {
    return [this.#first, ...this.#ready.keys()]
  }

  /** The number of jobs that count towards `jobsMax`, including those that are opening, lent or closing. */
  get size(): number {
    return 1 + this.#slots.size
  }

  get jobsMax(): number {
    return this.#jobsMax
  }

  get isFull(): boolean {
    return this.size >= this.#jobsMax
  }

  get isDraining(): boolean {
    return this.#draining.signal.aborted
  }

  /** Aborted when the current call of each() is cancelled. If an error cancelled it, that error is the reason. */
  get signal(): AbortSignal {
    return this.#cancelled.signal
  }

  /** Opens a side job at once, whether or not the machine has room. */
  async add(): Promise<void> {
    this.#admit(await this.#open())
  }

  /**
   * Opens a side job at once, for `work` that begins before each(). The next call of each() takes the job over when that work has ended.
   * Resolves when the job has opened or failed to open.
   */
  async lend(work: Work<Job>): Promise<void> {
    const opening = this.#open().catch(() => undefined)
    const returned = opening.then(async (opened) => {
      if (opened) await work(opened.job)
      return opened
    })
    this.#lent.push(returned)
    await opening
  }

  /**
   * Calls `work` once with each job, including the side jobs that it opens while `demand` wants more and the machine has room. It settles
   * when all of those calls have ended:
   * - If none failed, it resolves.
   * - If a call, or the opening or closing of a job, failed, it cancels the pool at once, and later rejects with the first error.
   */
  async each(work: Work<Job>, demand: Demand): Promise<void> {
    this.#draining = new AbortController()
    this.#cancelled = new AbortController()
    const errors: unknown[] = []
    const fail = (error: unknown): undefined => {
      errors.push(error)
      this.cancel(error)
    }
    const workOn = async (job: Job | undefined): Promise<void> => {
      if (job === undefined) return
      await work(job).catch(fail)
      if (job === this.#first) this.drain()
      else if (!this.#options.keepsJobs) await this.#release(job).catch(fail)
    }
    const working = this.jobs.map(workOn)
    for (const returned of this.#lent.splice(0)) working.push(returned.then((opened) => workOn(this.#admit(opened)), fail))
    while (await this.#untilMayOpen(demand)) {
      const opened = await this.#open().catch(fail)
      working.push(workOn(this.#admit(opened)))
    }
    await Promise.all(working)
    if (errors.length > 0) throw errors[0]
  }

  /**
   * Waits until the machine has room for the caller's next try, no other job is working, or the pool drains. `busyJobs()` returns the
   * number of other jobs that are working.
   */
  async untilRoom(busyJobs: () => number): Promise<void> {
    this.#waiting++
    while (!this.isDraining && busyJobs() > 0 && !this.#options.hasRoom(busyJobs())) await this.#pause()
    this.#waiting--
  }

  /** Lowers `jobsMax` for good, and returns whether it was higher. The jobs that are open go on. */
  limitTo(jobsMax: number): boolean {
    if (jobsMax >= this.#jobsMax) return false
    this.#jobsMax = jobsMax
    return true
  }

  drain(): void {
    this.#draining.abort()
  }

  cancel(reason?: unknown): void {
    this.limitTo(1)
    this.drain()
    this.#cancelled.abort(reason)
  }

  /** Closes all side jobs, and waits until the work of the lent ones has ended. Side jobs can be opened again afterwards. */
  async reset(): Promise<void> {
    const lent = this.#lent.splice(0)
    await this.#closeSideJobs()
    await Promise.allSettled(lent)
  }

  /** Cancels the pool and closes all side jobs, without waiting for their work. A job that is opening is closed once it has opened. */
  async close(): Promise<void> {
    this.cancel()
    await this.#closeSideJobs()
  }

  /** Resolves with true when a further job may be opened, and with false once none is wanted or allowed. */
  async #untilMayOpen(demand: Demand): Promise<boolean> {
    while (!this.isDraining && this.#jobsMax > 1 && demand.isWanted()) {
      const isBlocked = this.isFull || this.#waiting > 0 || demand.isHeldBack?.() === true
      if (!isBlocked && this.#options.hasRoom(this.size)) return true
      await this.#pause()
    }
    return false
  }

  /** Ends early if the pool drains. */
  async #pause(): Promise<void> {
    await sleep(this.#options.clock, pollMs, this.#draining.signal).catch(() => {})
  }

  /** Resolves with undefined if the job did not start, or if the side jobs were closed meanwhile. */
  async #open(): Promise<Opened<Job> | undefined> {
    let number = 2
    while (this.#slots.has(number)) number++
    const opening = this.#options.open(number, this.signal)
    this.#slots.set(number, opening)
    const job = await opening
    const isClosed = this.#slots.get(number) !== opening
    return job === undefined || isClosed ? undefined : { job, number }
  }

  /** Adds an opened job to those that get work, and returns it. */
  #admit(opened: Opened<Job> | undefined): Job | undefined {
    if (opened) this.#ready.set(opened.job, opened.number)
    return opened?.job
  }

  /** The job counts until it has closed, because stopping a cluster loads the machine too. */
  async #release(job: Job): Promise<void> {
    const number = this.#ready.get(job)
    if (number === undefined) return
    this.#ready.delete(job)
    await this.#options.close(job).finally(() => this.#slots.delete(number))
  }

  async #closeSideJobs(): Promise<void> {
    const openings = [...this.#slots.values()]
    this.#slots.clear()
    this.#ready.clear()
    const closings = openings.map(async (opening) => {
      const job = await opening.catch(() => undefined)
      if (job !== undefined) await this.#options.close(job)
    })
    await Promise.all(closings)
  }
}
