/** Spreads the points over the jobs, and then the findings to shrink. It can report its result at any time. */
import type { Clock } from '../../base/clock.js'
import type { Settings } from '../options.js'
import type { Finding, HuntProgress, HuntResult, PointKind } from '../types.js'
import { isObstacle, type Job, referenceRuns } from './job.js'
import { Ledger } from './ledger.js'
import { type AnyPlan, isExplorePlan, isInShard, titleOf } from './plans.js'
import { shrinkFinding } from './shrink-finding.js'
import { assessHunt, timerAdvice } from './verdict.js'

export interface SearchOptions {
  readonly settings: Settings
  readonly clock: Clock
  /** When the hunt began. */
  readonly began: number
  readonly fingerprint: string
  readonly only: AnyPlan | undefined
  readonly earlier: HuntResult | undefined
}

export class Search {
  readonly #options: SearchOptions
  readonly #jobs: readonly [Job, ...Job[]]
  readonly #ledger: Ledger
  readonly #begun = new Set<PointKind>()
  #queue: AnyPlan[] = []
  #total = 0
  #tested = 0
  #inOtherShards = 0
  #testingBegan: number | undefined
  #testingEnded: number | undefined
  #saved: Promise<unknown> = Promise.resolve()

  constructor(jobs: readonly [Job, ...Job[]], options: SearchOptions) {
    this.#jobs = jobs
    this.#options = options
    this.#ledger = new Ledger(options.earlier)
  }

  /** Rejects at the first error. The other jobs go on until their clusters are stopped. */
  async run(): Promise<HuntResult> {
    const { settings, clock, only } = this.#options
    await Promise.all(this.#jobs.map((job) => this.#learn(job)))
    const all = only ? [only] : await this.#jobs[0].plans((text) => this.#ledger.notes.add(text))
    const plans = all.filter((plan) => !settings.shard || isInShard(plan, settings.shard))
    if (settings.shard) this.#ledger.notes.add(`Shard ${settings.shard} has ${plans.length} of ${all.length} points.`)
    this.#inOtherShards = all.length - plans.length
    this.#queue = this.#ledger.open(plans)
    this.#total = this.#queue.length
    this.#testingBegan = clock.monotonic()
    await this.#save()
    await Promise.all(this.#jobs.map((job) => this.#testPoints(job)))
    this.#testingEnded = clock.monotonic()
    const unshrunk = settings.shrink && !only ? this.#ledger.findings.filter(({ isShrunk }) => !isShrunk) : []
    await Promise.all(this.#jobs.map((job) => this.#shrinkFindings(job, unshrunk)))
    return this.result()
  }

  /** Whether the points are known, so that a result says something. */
  get hasPoints(): boolean {
    return this.#testingBegan !== undefined
  }

  result(): HuntResult {
    const { settings, clock, began, fingerprint } = this.#options
    const { points, findings, notes, idle } = this.#ledger
    const baselines = this.#jobs.map(({ baseline }) => baseline)
    const { testbed, oracle } = this.#jobs[0].baseline
    const crashes = baselines.flatMap(({ testbed }) => testbed.cluster.crashes())
    const varying = [...new Set(baselines.flatMap(({ oracle }) => [...oracle.varying]))].sort()
    const broken = new Map(
      baselines.flatMap(({ broken, testbed }) => [...broken].map(([check, text]) => [check, testbed.observer.secrets.mask(text)])),
    )
    const { reasons, ...assessment } = assessHunt(testbed, {
      points,
      idle,
      derived: this.#jobs[0].derived,
      inOtherShards: this.#inOtherShards,
      isOutOfTime: this.#isOver(),
      broken: [...broken.values()],
      kinds: oracle.kinds(),
      varying: varying.length,
    })
    const deployed = settings.chart ?? settings.deployment
    const testingMs = (this.#testingEnded ?? clock.monotonic()) - (this.#testingBegan ?? began)
    return {
      verdict: assessment.outcome,
      ...assessment,
      command: settings.command,
      ...(deployed && { deployed }),
      findings: [...findings],
      points,
      varying,
      notes: [
        ...testbed.operator.notes,
        ...notes,
        ...crashes.map(({ actor, message }) => `The cluster's own actor "${actor}" crashed during the hunt: ${message}`),
        ...timerAdvice(findings, settings),
        ...reasons,
      ],
      fingerprint,
      durationMs: Math.round(clock.monotonic() - began),
      pointsPerMinute: this.#tested && Math.round((this.#tested * 600_000) / testingMs) / 10,
    }
  }

  #isOver(): boolean {
    const { clock, began, settings } = this.#options
    return clock.monotonic() - began >= settings.budgetMs
  }

  async #learn(job: Job): Promise<void> {
    for (let done = 0; done < referenceRuns; done++) {
      if (job === this.#jobs[0]) this.#progress('learning', 'Run without faults', done, referenceRuns)
      await job.baseline.learn()
    }
  }

  async #testPoints(job: Job): Promise<void> {
    for (let plan = this.#queue.shift(); plan && !this.#isOver(); plan = this.#queue.shift()) {
      const { description } = titleOf(plan)
      const position = this.#total - this.#queue.length - 1
      this.#progress('testing', description, position, this.#total)
      const tested = await job.test(plan, {
        begun: this.#begun,
        isKnown: (symptoms) => this.#ledger.findingOf(symptoms) > 0,
        onConfirming: () => this.#progress('confirming', description, position, this.#total),
      })
      // Stopping the cluster can look like any outcome.
      job.baseline.testbed.system.signal.throwIfAborted()
      if (tested.isIdle && !this.#options.only) this.#ledger.drop(plan, tested)
      else this.#ledger.add(plan, tested)
      this.#tested++
      await this.#save()
    }
  }

  async #shrinkFindings({ baseline }: Job, queue: Finding[]): Promise<void> {
    const { findings } = this.#ledger
    for (let finding = queue.shift(); finding && !this.#isOver(); finding = queue.shift()) {
      const [plan, index] = [finding.plan as AnyPlan, findings.indexOf(finding)]
      if (isExplorePlan(plan) || !('point' in plan)) continue
      this.#progress('shrinking', finding.description, index, findings.length)
      try {
        const shrunk = await shrinkFinding(baseline, plan, finding.symptoms ?? [], () => this.#isOver())
        const { fault, description } = titleOf(shrunk?.plan ?? plan)
        const evidence = shrunk && baseline.testbed.observer.secrets.maskEvidence(shrunk.evidence)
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
    this.#options.settings.onProgress?.({ phase, done, of, findings: this.#ledger.findings.length, description })
  }
}
