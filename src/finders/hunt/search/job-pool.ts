/**
 * Opens and closes the jobs of a hunt. A job is one cluster with its own operator, and tests one point (a fault at one position in the
 * workload) at a time. The pool goes through these phases:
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

import { assert } from '../../../base/assert.js'
import { sleep } from '../../../base/clock.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import { Load, type Machine } from '../../../faults/verdicts/search/load.js'
import type { Settings } from '../options.js'
import type { Run } from '../run.js'
import type { Testbed } from '../testbed.js'
import { Baseline, referenceRuns } from './baseline.js'
import type { Job } from './job.js'
import { jobsFor, jobsWhileIdle, reasonForOneJob } from './job-count.js'
import { needForNetwork, type Runners, recordFirst, type Trial, tryIsolation, trySharing } from './job-trial.js'
import { findMismatch, type Learning, learningOf, type Mismatch, restore } from './learning.js'
import { isReferenceFailure } from './runner.js'

export interface PoolOptions {
  readonly settings: Settings
  readonly machine: Machine
  /** Jobs are numbered from 1. */
  openTestbed(job: number): Promise<Testbed>
  createJob(testbed: Testbed, baseline: Baseline): Job
}

/** Open another job only if this many points wait per open job. Fewer points would be done by the time that its cluster has started. */
const pointsPerJobMin = 2
const pollMs = 250

export async function closeTestbed({ cluster, operator, network, service }: Omit<Testbed, 'workload'>): Promise<void> {
  await cluster
    .stop()
    .finally(() => operator.stop())
    .finally(() => service?.close())
  network?.share()
}

export class JobPool {
  readonly notes = new Set<string>()
  readonly #options: PoolOptions
  /** Every testbed that is open or opening, including those that failed to open. Index 0 belongs to job 1. */
  readonly #opened: Promise<Testbed>[] = []
  /** The jobs that each() gives work to, with job 1 first. Each has its testbed in `#opened`. */
  #jobs: Job[] = []
  /** The jobs that lend() and lendAll() opened. each() moves each of them to `#jobs` once its early work is done. */
  #lent: Promise<Job | undefined>[] = []
  /** Jobs beyond this number work only while cores are idle. */
  #jobsUsual = 1
  /** No job is opened once `#opened` has this length. It drops to 1 if further jobs prove unusable, and to 0 on close(). */
  #jobsMax = 1
  /** The number of jobs that are waiting in untilRoom(). No new job is opened while any job waits. */
  #resting = 0
  #load: Load | undefined
  /** Whether newly opened jobs are isolated. */
  #isIsolating = false
  /** True while reuse() compares fresh runs with the saved runs. lendAll() opens jobs only during that time. */
  #isVerifying = false
  /** The result of the trial of several jobs, which is saved with the baseline. Undefined if there was no trial. */
  #together: Learning['jobs']

  constructor(options: PoolOptions) {
    this.#options = options
  }

  get jobs(): readonly [Job, ...Job[]] {
    const [first, ...others] = this.#jobs
    assert(first !== undefined, 'the first job is open')
    return [first, ...others]
  }

  get isOpen(): boolean {
    return this.#jobs.length > 0
  }

  /** Opens the first job. */
  async open(): Promise<void> {
    const { settings, machine, createJob } = this.#options
    const testbed = await this.#openTestbed()
    this.#jobs = [createJob(testbed, new Baseline(testbed))]
    this.#jobsUsual = settings.jobs ?? (settings.plan ? 1 : jobsFor(machine, settings))
    this.#jobsMax = settings.jobs ?? (this.#jobsUsual > 1 ? jobsWhileIdle(machine, settings) : 1)
    this.#load = new Load(machine, testbed.clock)
  }

  /**
   * Records the runs without faults. They are spread over several clusters if possible, so that values that differ between clusters, such
   * as certificates, are recognized as varying.
   */
  async learn(onRun: (done: number) => void): Promise<void> {
    const { testbed, baseline } = this.jobs[0].runner
    let begun = 0
    const trial = this.#jobsMax > 1 ? await this.#learnTogether(() => onRun(begun++ % referenceRuns)) : []
    if (trial.length > 0) this.#together = this.#isIsolating ? 'isolated' : 'shared'
    if (typeof trial === 'string') await this.#keepOneJob(trial)
    else for (const run of trial) baseline.add(run)
    while (baseline.references.length < referenceRuns) {
      onRun(baseline.references.length)
      baseline.add(await recordFirst(this.jobs[0].runner))
    }
    const areAllNew = new Set(baseline.references.map((run) => run.testbed)).size === baseline.references.length
    if (areAllNew && baseline.oracle.copiedAddresses().some((key) => !baseline.oracle.varying.has(key)))
      await this.jobs[0].runner.learnAgain()
    if (testbed.network?.isIsolated) this.notes.add("The operator's port was in use, so no job had the machine's network.")
  }

  /** Returns the baseline as plain data that can be saved. Call it after learn() has finished. */
  learning(): Learning {
    const { baseline, testbed } = this.jobs[0].runner
    return learningOf(baseline, testbed, this.#together)
  }

  /**
   * An alternative to learn(): adopts the saved runs if fresh runs on job 1 agree with them. `onRoom` is called when that comparison
   * begins, and may call lendAll(). On a mismatch, it closes all jobs but job 1 and returns the reason. The caller can then call learn().
   */
  async reuse(saved: Learning, onRoom: () => void): Promise<Mismatch | undefined> {
    const mismatch = (await this.#arrangeJobs(saved)) ?? (await this.#verify(saved, onRoom))
    if (!mismatch) return undefined
    const lent = this.#lent.splice(0)
    await this.#closeFrom(1)
    await Promise.allSettled(lent)
    this.#startOver()
    return mismatch
  }

  /**
   * Configures the jobs (isolated, shared or only one) as they were for the saved runs, because reuse() skips the trial of several jobs.
   * Returns a mismatch if that is not possible.
   */
  async #arrangeJobs({ jobs }: Learning): Promise<Mismatch | undefined> {
    const { testbed } = this.jobs[0].runner
    const isChosen = this.#options.settings.jobs === undefined
    if (this.#jobsMax === 1 || (jobs === 'shared' && !isChosen)) return undefined
    const reason = isChosen && (reasonForOneJob(testbed) ?? (typeof jobs === 'object' && jobs.reasonForOne))
    if (reason) {
      await this.#keepOneJob(reason)
      return undefined
    }
    if (jobs !== 'isolated') return { reason: 'it does not show that the operator works in several jobs' }
    const obstacle = await this.#beginIsolating()
    if (obstacle && !isChosen) return { reason: obstacle }
    return obstacle ? void (await this.#keepOneJob(obstacle)) : undefined
  }

  async #verify(saved: Learning, onRoom: () => void): Promise<Mismatch | undefined> {
    const { runner } = this.jobs[0]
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
      const mismatch = await findMismatch(saved, testbed.read, record)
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
    const { clock, system } = this.jobs[0].runner.testbed
    const isWanted = (): boolean =>
      this.#opened.length < this.#jobsMax && waiting() >= (this.#options.settings.jobs ? 1 : pointsPerJobMin * this.#opened.length)
    const workOn = (job: Job | undefined): unknown => this.#join(job) && job && work(job)
    const grow = async (): Promise<unknown> => {
      while (isWanted() && !(this.#resting === 0 && this.#hasRoom(this.#opened.length))) await sleep(clock, pollMs, system.signal)
      const job = isWanted() && (await this.#openJob())
      return job && Promise.all([workOn(job), grow()])
    }
    await Promise.all([
      ...this.#jobs.filter((job) => this.isUsable(job)).map(work),
      ...this.#lent.splice(0).map((lent) => lent.then(workOn)),
      grow(),
    ])
  }

  /** Waits until the machine has capacity for one more point. `running()` returns the number of points that are being tested. */
  async untilRoom(running: () => number): Promise<void> {
    const { clock, system } = this.jobs[0].runner.testbed
    this.#resting++
    while (!this.#hasRoom(running())) await sleep(clock, pollMs, system.signal)
    this.#resting--
  }

  #hasRoom(busyJobs: number): boolean {
    return busyJobs < this.#jobsUsual || this.#load?.takeRoom() === true
  }

  /** During learn(), opens one extra job for `work` if cores are idle. Resolves when the job has opened, or when none can be opened. */
  async lend(work: (job: Job) => Promise<void>): Promise<void> {
    if (this.#options.settings.jobs || !this.#isIsolating || this.#opened.length >= this.#jobsMax || !this.#load?.takeRoom()) return
    await this.#lend(work)
  }

  /**
   * During reuse(), opens jobs for `work` while `isWanted()` is true. They start one at a time, so that the first is ready soon. No result
   * counts until job 1 has verified the saved runs. To avoid slowing job 1, more jobs than learn() would use are opened only while cores
   * are idle.
   */
  async lendAll(isWanted: () => boolean, work: (job: Job) => Promise<void>): Promise<void> {
    const { clock } = this.jobs[0].runner.testbed
    while (this.#isVerifying && isWanted() && this.#opened.length < this.#jobsMax)
      await (this.#opened.length < referenceRuns || this.#load?.takeRoom() ? this.#lend(work) : sleep(clock, pollMs))
  }

  async #lend(work: (job: Job) => Promise<void>): Promise<void> {
    const opening = this.#openJob().catch(() => undefined)
    this.#lent.push(opening.then((job) => job && work(job).then(() => job)))
    await opening
  }

  /**
   * Returns false for a job other than job 1 whose isolated operator had a connection to loopback refused. The operator then needs a port
   * on the machine's loopback, which may show only after a fault. The caller must discard the job's last result, and no more jobs are
   * opened.
   */
  isUsable(job: Job): boolean {
    const { network } = job.runner.testbed
    const isRefused = network?.hasFailed('refused')
    if (isRefused && job !== this.#jobs[0]) {
      this.#jobsMax = 1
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
    this.#jobsMax = 0
    await this.#closeFrom(0)
  }

  /** Records runs without faults on several jobs at once. Returns the runs, or the reason why the hunt must use only one job. */
  async #learnTogether(onRun: () => void): Promise<Trial> {
    const { testbed } = this.jobs[0].runner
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
    const { testbed } = this.jobs[0].runner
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
    await Promise.all(
      Array.from({ length: Math.min(referenceRuns, this.#jobsMax) - this.#jobs.length }, async () => this.#join(await this.#openJob())),
    )
    const [first, ...others] = this.jobs
    return [first.runner, ...others.map(({ runner }) => runner)]
  }

  #join(job: Job | undefined): Job | undefined {
    if (job) this.#jobs.push(job)
    return job
  }

  /** Opens a further job. If it fails to start, the hunt continues with the jobs that it has, unless the user set --jobs. */
  async #openJob(): Promise<Job | undefined> {
    const { settings, createJob } = this.#options
    try {
      return createJob(await this.#openTestbed(), this.jobs[0].runner.baseline)
    } catch (error) {
      if (settings.jobs || settings.signal?.aborted) throw error
      this.#jobsMax = 1
      this.notes.add(`A further job could not be started: ${messageOf(error)}`)
      return undefined
    }
  }

  #openTestbed(): Promise<Testbed> {
    const opening = this.#options.openTestbed(this.#opened.length + 1).then(async (testbed) => {
      const refusal = this.#isIsolating && (await testbed.network?.isolate())
      if (!refusal) return testbed
      await closeTestbed(testbed)
      throw new Error(`Cannot give the operator its own loopback: ${refusal}`)
    })
    this.#opened.push(opening)
    return opening
  }

  /**
   * Moves all jobs back to the machine's network. It also discards their checkpoints and the operator's recorded startup watches, because
   * those come from runs in which the operator may not have worked.
   */
  #startOver(): void {
    this.#isIsolating = false
    this.#jobs = this.#jobs.map(({ runner: { testbed, baseline } }) => {
      testbed.network?.share()
      testbed.operator.startupWatches = undefined
      return this.#options.createJob(testbed, baseline)
    })
  }

  async #keepOneJob(reason: string): Promise<void> {
    this.notes.add(`The hunt used one job, because ${reason}.`)
    this.#together = { reasonForOne: reason }
    this.#jobsMax = 1
    this.#jobs.splice(1)
    this.#lent = []
    this.#startOver()
    await this.#closeFrom(1)
  }

  async #closeFrom(index: number): Promise<void> {
    await Promise.all(this.#opened.splice(index).map((opening) => opening.then(closeTestbed, () => {})))
  }
}
