/**
 * Decides what a hunt does with its JobPool: how many jobs the operator works in, and on which network. A job is one cluster with its own
 * operator, and tests one point (a fault at one position in the workload) at a time. The hunt calls these in order:
 *
 * 1. open() starts job 1, which stays open until the end.
 * 2. learn() records the baseline, which is the set of runs without faults. It spreads those runs over several jobs, as a trial of whether
 * the operator works that way. Alternatively, reuse() verifies a saved baseline on job 1. During either call, lend() and lendAll() can open
 * more jobs, which start on points early.
 * 3. each() gives work to all jobs, and opens more while enough points wait. It may be called several times.
 * 4. close() stops all clusters.
 *
 * A job is isolated if its operator has a private loopback instead of the machine's network, so that the operators' ports cannot clash.
 */

import { defined } from '../../../base/assert.js'
import { sleep } from '../../../base/clock.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import { JobPool } from '../../../faults/verdicts/search/job-pool.js'
import { Load, type Machine } from '../../../faults/verdicts/search/load.js'
import type { Settings } from '../options.js'
import type { Run } from '../run.js'
import { closeTestbed, type Testbed } from '../testbed.js'
import { Baseline, referenceRuns } from './baseline.js'
import type { Job } from './job.js'
import { jobsFor, jobsWhileIdle, reasonForOneJob } from './job-count.js'
import { needForNetwork, type Runners, recordFirst, type Trial, tryIsolation, trySharing } from './job-trial.js'
import { findMismatch, type Learning, learningOf, type Mismatch, restore } from './learning.js'
import { isReferenceFailure } from './runner.js'

interface JobsOptions {
  readonly settings: Settings
  readonly machine: Machine
  /** Jobs are numbered from 1. */
  openTestbed(job: number): Promise<Testbed>
  createJob(testbed: Testbed, baseline: Baseline): Job
}

/** Open another job only if this many points wait per open job. Fewer points would be done by the time that its cluster has started. */
const pointsPerJobMin = 2
const pollMs = 250

export class HuntJobs {
  readonly notes = new Set<string>()
  /** The jobs that are repeating a failure. While there are any, new points get only the cores that are left. */
  readonly confirming = new Set<Job>()
  readonly #options: JobsOptions
  /** The testbed of job 1, from the moment that it begins to open. */
  #firstTestbed: Promise<Testbed> | undefined
  /** Set once job 1 is open. */
  #opened: { readonly pool: JobPool<Job>; readonly load: Load } | undefined
  /** Whether newly opened jobs are isolated. */
  #isIsolating = false
  /** True while reuse() compares fresh runs with the saved runs. lendAll() opens jobs only during that time. */
  #isVerifying = false
  /** The result of the trial of several jobs, which is saved with the baseline. Undefined if there was no trial. */
  #together: Learning['jobs']

  constructor(options: JobsOptions) {
    this.#options = options
  }

  get #pool(): JobPool<Job> {
    return defined(this.#opened, 'the first job is open').pool
  }

  /** The jobs that each() gives work to, with job 1 first. */
  get all(): readonly [Job, ...Job[]] {
    return this.#pool.jobs
  }

  get first(): Job {
    return this.all[0]
  }

  get isOpen(): boolean {
    return this.#opened !== undefined
  }

  /** Opens the first job. */
  async open(): Promise<void> {
    const { settings, machine, createJob, openTestbed } = this.#options
    this.#firstTestbed = openTestbed(1)
    const testbed = await this.#firstTestbed
    const load = new Load(machine, testbed.clock)
    // Jobs beyond the usual number work only while cores are idle.
    const jobsUsual = settings.jobs ?? (settings.plan ? 1 : jobsFor(machine, settings))
    const jobsNow = (): number => (this.confirming.size > 0 ? Math.min(jobsUsual, machine.cores) : jobsUsual)
    const pool = new JobPool(createJob(testbed, new Baseline(testbed)), {
      clock: testbed.clock,
      jobsMax: settings.jobs ?? (jobsUsual > 1 ? jobsWhileIdle(machine, settings) : 1),
      keepsJobs: true,
      hasRoom: (busyJobs) => busyJobs < jobsNow() || load.takeRoom(),
      open: (number) => this.#openSideJob(number),
      close: (job) => closeTestbed(job.runner.testbed),
    })
    this.#opened = { pool, load }
  }

  /**
   * Records the runs without faults. They are spread over several clusters if possible, so that values that differ between clusters, such
   * as certificates, are recognized as varying.
   */
  async learn(onRun: (done: number) => void): Promise<void> {
    const { testbed, baseline } = this.first.runner
    let begun = 0
    const trial = this.#pool.jobsMax > 1 ? await this.#learnTogether(() => onRun(begun++ % referenceRuns)) : []
    if (trial.length > 0) this.#together = this.#isIsolating ? 'isolated' : 'shared'
    if (typeof trial === 'string') await this.#keepOneJob(trial)
    else for (const run of trial) baseline.add(run)
    while (baseline.references.length < referenceRuns) {
      onRun(baseline.references.length)
      baseline.add(await recordFirst(this.first.runner))
    }
    const areAllNew = new Set(baseline.references.map((run) => run.testbed)).size === baseline.references.length
    if (areAllNew && baseline.oracle.copiedAddresses().some((key) => !baseline.oracle.varying.has(key)))
      await this.first.runner.learnAgain()
    if (testbed.network?.isIsolated) this.notes.add("The operator's port was in use, so no job had the machine's network.")
  }

  /** Returns the baseline as plain data that can be saved. Call it after learn() has finished. */
  learning(): Learning {
    const { baseline, testbed } = this.first.runner
    return learningOf(baseline, testbed, this.#together)
  }

  /**
   * An alternative to learn(): adopts the saved runs if fresh runs on job 1 agree with them. `onRoom` is called when that comparison
   * begins, and may call lendAll(). On a mismatch, it closes all jobs but job 1 and returns the reason. The caller can then call learn().
   */
  async reuse(saved: Learning, onRoom: () => void): Promise<Mismatch | undefined> {
    const mismatch = (await this.#arrangeJobs(saved)) ?? (await this.#verify(saved, onRoom))
    if (!mismatch) return undefined
    await this.#pool.reset()
    this.#startOver()
    return mismatch
  }

  /**
   * Configures the jobs (isolated, shared or only one) as they were for the saved runs, because reuse() skips the trial of several jobs.
   * Returns a mismatch if that is not possible.
   */
  async #arrangeJobs({ jobs }: Learning): Promise<Mismatch | undefined> {
    const { testbed } = this.first.runner
    const isChosen = this.#options.settings.jobs === undefined
    if (this.#pool.jobsMax === 1 || (jobs === 'shared' && !isChosen)) return undefined
    const reason = isChosen && (reasonForOneJob(testbed) ?? (typeof jobs === 'object' && jobs.reasonForOne))
    if (reason) {
      await this.#keepOneJob(reason)
      return undefined
    }
    if (jobs !== 'isolated') return { reason: 'it does not show that the operator works in several jobs' }
    const obstacle = await this.#beginIsolating()
    if (obstacle && !isChosen) return { reason: obstacle }
    if (obstacle) await this.#keepOneJob(obstacle)
    return undefined
  }

  async #verify(saved: Learning, onRoom: () => void): Promise<Mismatch | undefined> {
    const { runner } = this.first
    const { testbed, baseline } = runner
    const fresh: Run[] = []
    const record = async (): Promise<Run> => {
      // Only the first run has to look for new pauses, so the second has the settle time of the saved runs.
      const own = fresh.length === 0 ? runner : this.#options.createJob(testbed, restore(saved, new Baseline(testbed))).runner
      const run = await recordFirst(own)
      fresh.push(run)
      return run
    }
    this.#isVerifying = true
    onRoom()
    try {
      const mismatch = await findMismatch(saved, testbed, record)
      const need = this.#isIsolating && needForNetwork(testbed)
      if (mismatch || need) return mismatch ?? { reason: `now ${need}` }
    } catch (error) {
      if (!isReferenceFailure(error) && codeOf(error) !== 'ResetFailed') throw error
      return { reason: `a fresh run without faults failed (${messageOf(error).split('\n')[0]})` }
    } finally {
      this.#isVerifying = false
    }
    restore(saved, baseline)
    for (const run of fresh) baseline.add(run)
    return undefined
  }

  /**
   * Runs `work` on every usable job, and opens further jobs while `waiting()` reports enough points for them. It rejects at the first
   * error. The other jobs then keep working until close().
   */
  async each(work: (job: Job) => Promise<void>, waiting: () => number = () => 0): Promise<void> {
    const pool = this.#pool
    const isWanted = (): boolean => waiting() >= (this.#options.settings.jobs ? 1 : pointsPerJobMin * pool.size)
    const working = pool.each(async (job) => (this.isUsable(job) ? work(job) : undefined), { isWanted })
    // A point can take minutes, and only close() ends it, so an error does not wait for the other jobs.
    const { signal } = pool
    const cancelled = new Promise<never>((_, reject) => signal.addEventListener('abort', () => reject(signal.reason), { once: true }))
    await Promise.race([working, cancelled])
  }

  /** Waits until the machine has capacity for one more point. `running()` returns the number of points that are being tested. */
  untilRoom(running: () => number): Promise<void> {
    return this.#pool.untilRoom(running)
  }

  #hasIdleCores(): boolean {
    return this.#opened?.load.takeRoom() === true
  }

  /** During learn(), opens one extra job for `work` if cores are idle. Resolves when the job has opened, or when none can be opened. */
  async lend(work: (job: Job) => Promise<void>): Promise<void> {
    const mayLend = !this.#options.settings.jobs && this.#isIsolating && !this.#pool.isFull
    if (mayLend && this.#hasIdleCores()) await this.#pool.lend(work)
  }

  /**
   * During reuse(), opens jobs for `work` while `isWanted()` is true. They start one at a time, so that the first is ready soon. No result
   * counts until job 1 has verified the saved runs. To avoid slowing job 1, more jobs than learn() would use are opened only while cores
   * are idle.
   */
  async lendAll(isWanted: () => boolean, work: (job: Job) => Promise<void>): Promise<void> {
    const { clock } = this.first.runner.testbed
    while (this.#isVerifying && isWanted() && !this.#pool.isFull) {
      const hasRoom = this.#pool.size < referenceRuns || this.#hasIdleCores()
      await (hasRoom ? this.#pool.lend(work) : sleep(clock, pollMs))
    }
  }

  /**
   * Returns false for a job other than job 1 whose isolated operator had a connection to loopback refused. The operator then needs a port
   * on the machine's loopback, which may show only after a fault. The caller must discard the job's last result, and no more jobs are
   * opened.
   */
  isUsable(job: Job): boolean {
    const { network } = job.runner.testbed
    const isRefused = network?.hasFailed('refused')
    if (isRefused && job !== this.first) {
      this.#pool.limitTo(1)
      this.notes.add(
        "After a fault, the operator connected to a port on the machine's loopback. Job 1 took over from the jobs that lack it.",
      )
      return false
    }
    if (isRefused || network?.hasFailed('unreachable'))
      this.notes.add(
        "The operator tried to resolve a name or reach a host from a job that has only a loopback. If it needs the machine's network, use --jobs 1.",
      )
    return true
  }

  async close(): Promise<void> {
    const first = this.#firstTestbed?.then(closeTestbed, () => {})
    this.#firstTestbed = undefined
    await Promise.all([first, this.#opened?.pool.close()])
  }

  /** Records runs without faults on several jobs at once. Returns the runs, or the reason why the hunt must use only one job. */
  async #learnTogether(onRun: () => void): Promise<Trial> {
    const { testbed } = this.first.runner
    const isChosen = this.#options.settings.jobs === undefined
    const reason = isChosen && reasonForOneJob(testbed)
    if (reason) return reason
    if (testbed.network) {
      const trial = await this.#learnIsolated(onRun)
      if (isChosen || typeof trial !== 'string') return trial
      this.notes.add(`The jobs share the machine's network, because ${trial}. Put {job} in each port that the operator listens on.`)
      this.#startOver()
    }
    return trySharing(await this.#openLearners(), onRun)
  }

  /** Turns on isolation for the jobs that are opened from now on. If that is not possible, it returns the reason instead. */
  async #beginIsolating(): Promise<string | undefined> {
    const { testbed } = this.first.runner
    await testbed.observer.catchUp()
    const need = needForNetwork(testbed)
    if (need) return need
    const refusal = await testbed.network?.isolate()
    testbed.network?.share()
    if (refusal) return `an operator cannot have its own loopback here (${refusal})`
    this.#isIsolating = true
    return undefined
  }

  async #learnIsolated(onRun: () => void): Promise<Trial> {
    const obstacle = await this.#beginIsolating()
    if (obstacle) return obstacle
    const runners = await this.#openLearners()
    return runners.length > 1 ? tryIsolation(runners, onRun) : []
  }

  async #openLearners(): Promise<Runners> {
    const lacking = Math.min(referenceRuns, this.#pool.jobsMax) - this.all.length
    await Promise.all(Array.from({ length: lacking }, () => this.#pool.add()))
    const [first, ...others] = this.all
    return [first.runner, ...others.map(({ runner }) => runner)]
  }

  /** If the job fails to start, the hunt continues with the jobs that it has, unless the user set --jobs. */
  async #openSideJob(number: number): Promise<Job | undefined> {
    const { settings, createJob } = this.#options
    try {
      return createJob(await this.#openSideTestbed(number), this.first.runner.baseline)
    } catch (error) {
      if (settings.jobs || settings.signal?.aborted) throw error
      this.#pool.limitTo(1)
      this.notes.add(`A further job could not be started: ${messageOf(error)}`)
      return undefined
    }
  }

  async #openSideTestbed(number: number): Promise<Testbed> {
    const testbed = await this.#options.openTestbed(number)
    const refusal = this.#isIsolating && (await testbed.network?.isolate())
    if (!refusal) return testbed
    await closeTestbed(testbed)
    throw new Error(`Cannot give the operator its own loopback: ${refusal}`)
  }

  /**
   * Moves all jobs back to the machine's network. It also discards their checkpoints and the operator's recorded startup watches, because
   * those come from runs in which the operator may not have worked.
   */
  #startOver(): void {
    this.#isIsolating = false
    for (const job of this.all) {
      const { network, operator } = job.runner.testbed
      network?.share()
      operator.startupWatches = undefined
      job.startOver()
    }
  }

  async #keepOneJob(reason: string): Promise<void> {
    this.notes.add(`The hunt used one job, because ${reason}.`)
    this.#together = { reasonForOne: reason }
    this.#pool.limitTo(1)
    const closing = this.#pool.reset()
    this.#startOver()
    await closing
  }
}
