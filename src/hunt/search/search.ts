/** Spreads the points over the jobs, and then the findings to shrink. It can report its result at any time. */
import type { Clock } from '../../base/clock.js'
import { withSampleChanges } from '../explore/sample-result.js'
import type { Settings } from '../options.js'
import type { AcceptedFinding, Finding, HuntProgress, HuntResult, PointKind } from '../types.js'
import { reviewAccepted } from './accepted.js'
import { referenceRuns } from './baseline.js'
import { isObstacle, type Job } from './job.js'
import type { JobPool } from './job-pool.js'
import { Ledger } from './ledger.js'
import { type AnyPlan, isExplorePlan, isInShard, titleOf } from './plans.js'
import { shrinkFinding } from './shrink-finding.js'
import { Suspects, type Waiting } from './suspects.js'
import type { Tested } from './tester.js'
import { assessHunt, timerAdvice } from './verdict.js'

export interface SearchOptions {
  readonly settings: Settings
  readonly clock: Clock
  /** When the hunt began. */
  readonly began: number
  readonly fingerprint: string
  readonly only: AnyPlan | undefined
  readonly earlier: HuntResult | undefined
  readonly accepted: readonly AcceptedFinding[]
  /** What was chosen from a project. */
  readonly choices: readonly string[]
}

export class Search {
  readonly #options: SearchOptions
  readonly #pool: JobPool
  readonly #suspects = new Suspects()
  readonly #running = new Set<Promise<void>>()
  readonly #ledger: Ledger
  readonly #begun = new Set<PointKind>()
  #queue: AnyPlan[] = []
  #total = 0
  #tested = 0
  #inOtherShards = 0
  #testingBegan: number | undefined
  #testingEnded: number | undefined
  #saved: Promise<unknown> = Promise.resolve()

  constructor(pool: JobPool, options: SearchOptions) {
    this.#pool = pool
    this.#options = options
    this.#ledger = new Ledger(options.earlier, options.accepted)
  }

  async run(): Promise<HuntResult> {
    const { settings, clock, only } = this.#options
    await this.#pool.learn((done) => this.#progress('learning', 'Run without faults', done, referenceRuns))
    const all = only ? [only] : await this.#pool.jobs[0].plans((text) => this.#ledger.notes.add(text))
    const plans = all.filter((plan) => !settings.shard || isInShard(plan, settings.shard))
    if (settings.shard) this.#ledger.notes.add(`Shard ${settings.shard} has ${plans.length} of ${all.length} points.`)
    this.#inOtherShards = all.length - plans.length
    this.#queue = this.#ledger.open(plans)
    this.#total = this.#queue.length
    this.#testingBegan = clock.monotonic()
    await this.#save()
    await this.#pool.each(
      (job) => this.#testPoints(job),
      () => (this.#isOver() ? 0 : this.#queue.length),
    )
    this.#testingEnded = clock.monotonic()
    const unshrunk = settings.shrink && !only ? this.#ledger.findings.filter(({ isShrunk, accepted }) => !isShrunk && !accepted) : []
    await this.#pool.each((job) => this.#shrinkFindings(job, unshrunk))
    return this.result()
  }

  /** Whether the points are known, so that a result says something. */
  get hasPoints(): boolean {
    return this.#testingBegan !== undefined
  }

  result(): HuntResult {
    const { settings, clock, began, fingerprint, accepted, choices } = this.#options
    const { points, findings, notes, idle } = this.#ledger
    const { testbed, baseline } = this.#pool.jobs[0].runner
    const { oracle, broken, timer } = baseline
    const crashes = this.#pool.jobs.flatMap(({ runner }) => runner.testbed.cluster.crashes())
    const varying = [...oracle.varying].sort()
    const { reasons, ...assessment } = assessHunt(testbed, {
      points,
      findings,
      idle,
      derived: this.#pool.jobs[0].derived,
      inOtherShards: this.#inOtherShards,
      isOutOfTime: this.#isOver(),
      isFinished: this.#testingEnded !== undefined && !settings.signal?.aborted,
      broken: [...broken.values()].map((text) => testbed.observer.secrets.mask(text)),
      kinds: oracle.kinds(),
      varying: varying.length,
      missesApplication: oracle.missesApplication,
    })
    const deployed = settings.chart ?? settings.deployment
    const testingMs = (this.#testingEnded ?? clock.monotonic()) - (this.#testingBegan ?? began)
    return withSampleChanges(testbed, {
      verdict: assessment.outcome,
      ...assessment,
      command: settings.command,
      ...(deployed && { deployed }),
      findings: [...findings],
      ...(accepted.length > 0 && {
        accepted: reviewAccepted(accepted, settings, { findings, points, inOtherShards: this.#inOtherShards }),
      }),
      points,
      varying,
      notes: [
        ...choices,
        ...testbed.operator.notes,
        ...this.#pool.notes,
        ...notes,
        ...timer.notes(),
        ...crashes.map(({ actor, message }) => `The cluster's own actor "${actor}" crashed during the hunt: ${message}`),
        ...timerAdvice(findings, timer.ruledOutMs),
        ...reasons,
      ],
      fingerprint,
      jobs: this.#pool.jobs.length,
      durationMs: Math.round(clock.monotonic() - began),
      pointsPerMinute: this.#tested && Math.round((this.#tested * 600_000) / testingMs) / 10,
    })
  }

  #isOver(): boolean {
    return this.#budgetLeftMs() <= 0
  }

  #budgetLeftMs(): number {
    const { clock, began, settings } = this.#options
    return began + settings.budgetMs - clock.monotonic()
  }

  /** A job stays while others work, because the points that wait for those may return to the queue. */
  async #testPoints(job: Job): Promise<void> {
    while (!this.#isOver() && this.#pool.isUsable(job) && this.#queue.length + this.#running.size > 0) {
      const plan = this.#queue.shift()
      if (!plan) {
        await Promise.race(this.#running)
        continue
      }
      const running: Promise<void> = this.#testPoint(job, plan).finally(() => this.#running.delete(running))
      this.#running.add(running)
      await running
    }
  }

  async #testPoint(job: Job, plan: AnyPlan): Promise<void> {
    const { description } = titleOf(plan)
    const position = this.#total - this.#queue.length - 1
    this.#progress('testing', description, position, this.#total)
    const tested = await job.test(plan, {
      begun: this.#begun,
      isKnown: (symptoms) => this.#ledger.findingOf(plan, symptoms) > 0,
      claim: (symptoms) => this.#suspects.claim(plan, symptoms),
      onConfirming: () => this.#progress('confirming', description, position, this.#total),
      budgetLeftMs: () => this.#budgetLeftMs(),
    })
    // Stopping the cluster can look like any outcome.
    job.runner.testbed.system.signal.throwIfAborted()
    if (!this.#pool.isUsable(job)) return void this.#queue.unshift(plan, ...this.#suspects.release(plan).map((other) => other.plan))
    this.#record(plan, tested)
    const waiting = { plan, symptoms: tested.symptoms ?? [] }
    if (tested.isWaiting && !this.#suspects.wait(waiting)) this.#joinOrRequeue(waiting)
    for (const other of this.#suspects.release(plan)) this.#joinOrRequeue(other)
    await this.#save()
  }

  #joinOrRequeue({ plan, symptoms }: Waiting): void {
    if (this.#ledger.findingOf(plan, symptoms) > 0) this.#record(plan, { outcome: 'failed', symptoms })
    else this.#queue.unshift(plan)
  }

  /** A point that waits is listed as unconfirmed, so that a partial hunt cannot pass over its symptoms. */
  #record(plan: AnyPlan, tested: Tested): void {
    if (tested.isIdle && !this.#options.only) this.#ledger.drop(plan, tested)
    else this.#ledger.add(plan, tested)
    if (!tested.isWaiting) this.#tested++
  }

  async #shrinkFindings({ runner }: Job, queue: Finding[]): Promise<void> {
    const { findings } = this.#ledger
    for (let finding = queue.shift(); finding && !this.#isOver(); finding = queue.shift()) {
      const [plan, index] = [finding.plan as AnyPlan, findings.indexOf(finding)]
      if (isExplorePlan(plan) || !('point' in plan)) continue
      this.#progress('shrinking', finding.description, index, findings.length)
      try {
        const shrunk = await shrinkFinding(runner, plan, finding.symptoms ?? [], () => this.#isOver())
        const { fault, description } = titleOf(shrunk?.plan ?? plan)
        const evidence = shrunk && runner.testbed.observer.secrets.maskEvidence(shrunk.evidence)
        findings[index] = { ...finding, ...evidence, fault, description, plan: shrunk?.plan ?? plan, isShrunk: !this.#isOver() }
      } catch (error) {
        if (!isObstacle(error)) throw error
      }
      await this.#save()
    }
  }

  /** One call at a time, so that a file is never overwritten by an older result. */
  async #save(): Promise<void> {
    const { onResult } = this.#options.settings
    if (onResult) this.#saved = this.#saved.then(() => onResult(this.result()))
    await this.#saved
  }

  #progress(phase: HuntProgress['phase'], description: string, done: number, of: number): void {
    const remainingMs = this.#remainingMs()
    const findings = this.#ledger.findings.length
    this.#options.settings.onProgress?.({ phase, done, of, findings, description, ...(Number.isFinite(remainingMs) && { remainingMs }) })
  }

  /** By the budget, or by the rate so far if that ends sooner. Infinite if neither is known. */
  #remainingMs(): number {
    const now = this.#options.clock.monotonic()
    const hasRate = this.#tested > 0 && this.#testingEnded === undefined
    const done = this.#tested + this.#running.size / 2
    const byRate = hasRate ? ((now - (this.#testingBegan ?? now)) / done) * (this.#total - done) : Number.POSITIVE_INFINITY
    return Math.max(0, Math.round(Math.min(byRate, this.#budgetLeftMs())))
  }
}
