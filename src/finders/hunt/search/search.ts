/** Spreads the points over the jobs, and then the findings to shrink. It can report its result at any time. */
import type { Clock } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { decide, unmeasured } from '../../../base/obligations.js'
import { Hidden, highestCounts } from '../../../faults/verdicts/hidden.js'
import type { Budget } from '../../../faults/verdicts/search/budget.js'
import { SearchLoop } from '../../../faults/verdicts/search/loop.js'
import { withSampleChanges } from '../explore/sample-result.js'
import { maskEvidence } from '../mask-evidence.js'
import type { Settings } from '../options.js'
import { findingTitle } from '../report/problems.js'
import { operatorError } from '../run-errors.js'
import { keyOf, type Symptom } from '../symptoms.js'
import type { AcceptedFinding, Failure, Finding, HuntProgress, HuntResult, PointKind } from '../types.js'
import { reviewAccepted } from './accepted.js'
import { referenceRuns } from './baseline.js'
import { EarlyPoints } from './early-points.js'
import { failuresInEveryRun } from './failing-baseline.js'
import { failsHunt } from './findings.js'
import { isObstacle, type Job } from './job.js'
import type { HuntJobs } from './jobs.js'
import type { Learning } from './learning.js'
import { watchLearning } from './learning-watch.js'
import { isSettled, Ledger } from './ledger.js'
import { type AnyPlan, isExplorePlan, isInShard, type Title, titleOf } from './plans.js'
import { noRetry, repairTimeoutOf } from './repair-timer.js'
import { shardResultOf } from './shards.js'
import { shrinkFinding } from './shrink-finding.js'
import { Suspects, type Waiting } from './suspects.js'
import type { TestContext, Tested } from './tested.js'
import { assessHunt, type HuntFacts } from './verdict.js'

export interface SearchOptions {
  readonly settings: Settings
  readonly clock: Clock
  readonly budget: Budget
  readonly fingerprint: string
  /** That of the same hunt without `shard`. */
  readonly wholeFingerprint: string
  /** The runs without faults of an earlier hunt with the same inputs. */
  readonly saved: Learning | undefined
  readonly save: ((learning: Learning) => Promise<void>) | undefined
  readonly only: AnyPlan | undefined
  readonly earlier: HuntResult | undefined
  readonly accepted: readonly AcceptedFinding[]
  /** What hunt chose for the user, such as a project's sample. */
  readonly choices: readonly string[]
  /** Whether to reject with TooFewNodes if anti-affinity needs more. */
  readonly mayAddNodes: boolean
}

export class Search {
  readonly #options: SearchOptions
  readonly #jobs: HuntJobs
  readonly #suspects = new Suspects()
  readonly #loop: SearchLoop
  #ledger: Ledger
  #earlier: HuntResult | undefined
  readonly #begun = new Set<PointKind>()
  #queue: AnyPlan[] = []
  /** The points that need the machine's network. */
  readonly #forFirstJob: AnyPlan[] = []
  #total = 0
  #tested = 0
  /** These began during the learning, so they say nothing about the rate since. */
  #testedEarly = 0
  #inOtherShards: Title[] = []
  #testingBegan: number | undefined
  #testingEnded: number | undefined
  /** The failures that points showed during the learning, before the ledger had any points. */
  readonly #earlySuspects = new Map<AnyPlan, Tested>()
  /** If there are any, no point is tested. */
  #failuresWithoutFaults: readonly Failure[] = []

  constructor(jobs: HuntJobs, options: SearchOptions) {
    this.#jobs = jobs
    this.#options = options
    this.#earlier = options.earlier
    this.#ledger = this.#openLedger()
    this.#loop = new SearchLoop(options.budget, {
      save: () => options.settings.onResult?.(this.hasPoints ? this.result() : this.#resultOfLearning()),
      findings: () => this.#ledger.findings.map((finding) => ({ id: finding.id, title: findingTitle(finding) })),
      announce: (title) => this.#progress('testing', title, Math.max(0, this.#tested - 1), this.#total, { notice: `Found: ${title}` }),
    })
  }

  #openLedger(): Ledger {
    const varies = (symptom: Symptom): boolean => this.#jobs.first.runner.baseline.oracle.varying.has(keyOf(symptom))
    return new Ledger(this.#earlier, { accepted: this.#options.accepted, failOn: this.#options.settings.failOn, varies })
  }

  /** At the deadline it resolves with what it has. The caller must then stop the clusters, which ends the points that are still running. */
  async run(): Promise<HuntResult> {
    const { deadline } = this.#options.budget
    const ended = new Promise<void>((resolve) => deadline.addEventListener('abort', () => resolve(), { once: true }))
    if (!deadline.aborted) await Promise.race([this.#search(), ended]).finally(() => this.#loop.close())
    return this.hasPoints ? this.result() : this.#resultOfLearning()
  }

  async #search(): Promise<void> {
    const { settings, clock, only, budget } = this.#options
    await this.#jobs.open()
    const early = (await this.#reuse()) ?? (await this.#learn())
    const all = only ? [only] : await this.#jobs.first.plans((text) => this.#ledger.notes.add(text))
    const plans = all.filter((plan) => this.#isOwn(plan))
    if (settings.shard) this.#ledger.notes.add(`Shard ${settings.shard} has ${plans.length} of ${all.length} points.`)
    this.#inOtherShards = all.filter((plan) => !this.#isOwn(plan)).map(titleOf)
    this.#queue = this.#ledger.open(plans)
    this.#total = this.#queue.length
    this.#testingBegan = clock.monotonic()
    for (const [plan, seen] of this.#earlySuspects) this.#ledger.suspect(plan, seen)
    if (settings.learnOnly || this.#failuresWithoutFaults.length > 0) return
    budget.onFirstResult()
    const adopted = this.#adopt(early)
    const waiting = (): number => (this.#isOver() ? 0 : this.#queue.length)
    await Promise.all([adopted, this.#loop.publish().then(() => this.#jobs.each((job) => this.#testPoints(job), waiting))])
    this.#testingEnded = clock.monotonic()
    const unshrunk =
      settings.shrink && !only ? [...this.#ledger.findings.entries()].filter(([, one]) => !one.isShrunk && failsHunt(one)) : []
    await this.#jobs.each((job) => this.#shrinkFindings(job, unshrunk))
  }

  #isOwn(plan: AnyPlan): boolean {
    const { shard } = this.#options.settings
    return !shard || isInShard(plan, shard)
  }

  /** Undefined if there are no saved runs, or they no longer fit. */
  async #reuse(): Promise<EarlyPoints | undefined> {
    const { settings, saved, mayAddNodes } = this.#options
    if (!saved) return undefined
    const learned = new AbortController()
    const early = this.#earlyPoints()
    const report = (news?: Pick<HuntProgress, 'step' | 'notice'>): void => this.#progress('learning', 'Check the saved runs', 0, 1, news)
    const onRoom = (): void =>
      early.runSaved(
        saved,
        (plans) => this.#ledger.untested(plans.filter((plan) => this.#isOwn(plan))),
        (plan, position, total) => this.#progress('testing', titleOf(plan).description, position, total),
        learned.signal,
      )
    report()
    const watching = watchLearning(this.#jobs, { mayAddNodes, report }, learned.signal)
    const mismatch = await Promise.race([this.#jobs.reuse(saved, onRoom), watching]).finally(() => learned.abort())
    if (!mismatch) {
      this.#ledger.notes.add(`The runs without faults were taken from ${settings.learning}. A fresh one agreed with them.`)
      return early
    }
    for (const { plan } of early.results(this.#jobs.first.runner.baseline)) this.#suspects.release(plan)
    this.#earlySuspects.clear()
    this.#begun.clear()
    const notes = [`Hunt learned afresh instead of using ${settings.learning}, because ${mismatch.reason}.`]
    if (this.#earlier && mismatch.isOfState) {
      notes.push('The operator has changed, so the points of the earlier hunt were tested again.')
      this.#earlier = undefined
      this.#ledger = this.#openLedger()
    } else if (this.#earlier) notes.push('The points of the earlier hunt were kept. If the operator has changed, start without --resume.')
    for (const note of notes) this.#ledger.notes.add(note)
    report({ notice: notes.join(' ') })
    return undefined
  }

  #earlyPoints(): EarlyPoints {
    return new EarlyPoints(this.#jobs, this.#options.settings, (plan) =>
      this.#contextOf(
        plan,
        () => {},
        async (seen) => {
          if (this.hasPoints) this.#ledger.suspect(plan, seen)
          else this.#earlySuspects.set(plan, { ...this.#earlySuspects.get(plan), ...seen })
          await this.#loop.publish()
        },
      ),
    )
  }

  async #learn(): Promise<EarlyPoints> {
    const { settings, mayAddNodes } = this.#options
    const learned = new AbortController()
    const early = this.#earlyPoints()
    let done = 0
    const report = (news?: Pick<HuntProgress, 'step' | 'notice'>): void =>
      this.#progress('learning', 'Run without faults', done, referenceRuns, news)
    const learning = this.#jobs.learn((runs) => {
      done = runs
      report()
    })
    const watching = watchLearning(this.#jobs, { mayAddNodes, report }, learned.signal)
    await Promise.race([learning, Promise.all([watching, settings.learnOnly || early.run(learned.signal)])]).finally(() => learned.abort())
    this.#failuresWithoutFaults = failuresInEveryRun(this.#jobs.first.runner.baseline.references, this.#jobs.first.runner.testbed)
    // The user may repair the cause in a way that no digest shows, such as a variable with a credential.
    if (this.#failuresWithoutFaults.length > 0) return early
    await this.#options.save?.(this.#jobs.learning()).catch((error: unknown) => {
      if (settings.learnOnly) throw error
      this.#ledger.notes.add(`The runs without faults were not saved. ${messageOf(error)}`)
    })
    return early
  }

  /** Takes the points that began during the learning out of the queue. Resolves when each has a result or is back in it. */
  #adopt(early: EarlyPoints): Promise<unknown> {
    const adopted = early.results(this.#jobs.first.runner.baseline).map(({ plan: begun, result }) => {
      const plan = this.#queue.find((one) => titleOf(one).id === titleOf(begun).id)
      this.#queue = this.#queue.filter((one) => one !== plan)
      return this.#loop.track(
        result.then((tested) => {
          if (plan) this.#recordEarly(plan, tested)
          this.#release(begun)
          return this.#loop.publish()
        }),
      )
    })
    return Promise.all(adopted)
  }

  /** Symptoms stay listed until the point is tested again, so that a partial hunt cannot pass over them. */
  #recordEarly(plan: AnyPlan, tested: Tested | undefined): void {
    if (tested && isSettled(tested)) this.#testedEarly++
    if (tested && (isSettled(tested) || tested.isWaiting)) return this.#record(plan, tested)
    if (tested?.symptoms) this.#ledger.add(plan, { outcome: 'unconfirmed', symptoms: tested.symptoms })
    this.#queue.unshift(plan)
  }

  #contextOf(plan: AnyPlan, onConfirming: () => void, suspect: (seen: Tested) => Promise<void>): TestContext {
    return {
      begun: this.#begun,
      isKnown: (symptoms) => this.#ledger.found.has(plan, symptoms),
      claim: (symptoms) => this.#suspects.claim(plan, symptoms),
      onConfirming,
      // If the result cannot be saved, the end of the point reports that.
      onSuspect: (symptoms, evidence) => void suspect({ outcome: 'unconfirmed', symptoms, evidence }).catch(() => {}),
      budgetLeftMs: () => this.#options.budget.leftMs(),
    }
  }

  /** Whether the points are known, so that a result says something. */
  get hasPoints(): boolean {
    return this.#testingBegan !== undefined
  }

  result(): HuntResult {
    const { settings, clock, budget, fingerprint, accepted, choices } = this.#options
    const { points, findings, notes, idle } = this.#ledger
    const { testbed, baseline } = this.#jobs.first.runner
    const { oracle, broken, timer } = baseline
    const crashes = this.#jobs.all.flatMap(({ runner }) => runner.testbed.cluster.crashes())
    const varying = [...oracle.varying].sort()
    const own = this.#jobs.all.reduce((all, { runner }) => all.include(runner.testbed.hidden), new Hidden())
    for (const value of varying) own.add('varying-value', value)
    const hidden = highestCounts([...(this.#earlier?.hidden ?? []), ...own.counts()]).map((one) => ({
      ...one,
      examples: one.examples.map((text) => testbed.observer.secrets.mask(text, true)),
    }))
    const failuresWithoutFaults = this.#failuresWithoutFaults
    const facts: HuntFacts = {
      failuresWithoutFaults,
      points,
      findings,
      idle,
      derived: this.#jobs.first.derived,
      inOtherShards: this.#inOtherShards.length,
      isOutOfTime: this.#isOver(),
      isFinished: (this.#testingEnded !== undefined || budget.deadline.aborted) && !settings.signal?.aborted,
      broken: [...broken.values()].map((text) => testbed.observer.secrets.mask(text)),
      kinds: oracle.kinds(),
      hidden,
    }
    const { reasons, ...assessment } = assessHunt(testbed, facts)
    const deployed = settings.chart ?? settings.deployment
    const testingMs = (this.#testingEnded ?? clock.monotonic()) - (this.#testingBegan ?? 0)
    return withSampleChanges(testbed, {
      ...assessment,
      command: settings.command,
      ...(deployed && { deployed }),
      findings,
      ...(accepted.length > 0 && {
        accepted: reviewAccepted(accepted, settings, facts),
      }),
      points,
      ...(failuresWithoutFaults.length > 0 && { failuresWithoutFaults }),
      varying,
      hidden,
      notes: [
        ...testbed.operator.notes,
        ...new Set(this.#jobs.all.flatMap(({ runner }) => runner.testbed.network?.describeStandIns() ?? [])),
        ...new Set(this.#jobs.all.flatMap(({ runner }) => [...runner.testbed.notes])),
        ...this.#jobs.notes,
        ...notes,
        ...timer.notes(),
        ...crashes.map(({ actor, message }) => `The cluster's own actor "${actor}" crashed during the hunt: ${message}`),
        ...choices,
        ...reasons,
      ],
      fingerprint,
      ...(settings.shard && {
        shard: shardResultOf(settings.shard, this.#options, {
          testbed,
          facts,
          otherPoints: this.#inOtherShards,
          failures: this.#ledger.failures,
        }),
      }),
      jobs: this.#jobs.all.length,
      repairWaitMs: settings.recoveryMs + repairTimeoutOf(settings),
      durationMs: Math.round(budget.spentMs()),
      pointsPerMinute: this.#tested && Math.round((this.#tested * 600_000) / testingMs) / 10,
    })
  }

  /** The result before the points are known. What an earlier hunt has tested is kept, so that this result can be resumed too. */
  #resultOfLearning(): HuntResult {
    const { settings, budget, fingerprint, choices } = this.#options
    const earlier = this.#earlier
    const { findings } = this.#ledger
    const suspects = new Ledger(undefined, { accepted: [], failOn: settings.failOn, varies: () => false })
    for (const [plan, seen] of this.#earlySuspects) suspects.add(plan, seen)
    const points = earlier?.points ?? suspects.points
    const runner = this.#jobs.isOpen ? this.#jobs.first.runner : undefined
    const step = runner?.reference?.workload.step?.description
    const place = runner
      ? operatorError(runner.testbed, 'NotSettled', step ? `The run was at the step "${step}".` : 'The operator was starting.').message
      : 'The cluster was still being set up.'
    const reason = budget.deadline.aborted
      ? 'The time budget ran out before the runs without faults had finished. Raise --budget.'
      : 'The runs without faults had not finished.'
    const { reasons: _, ...assessment } = decide(findings.filter(failsHunt).map(findingTitle), [unmeasured(reason)])
    const facts = { command: settings.command, findings, points, varying: [], notes: [...choices, reason, place], fingerprint }
    const { failuresWithoutFaults: _repaired, ...kept } = earlier ?? {}
    const result = {
      ...kept,
      ...assessment,
      ...facts,
      ...(settings.shard && { shard: shardResultOf(settings.shard, this.#options) }),
      durationMs: Math.round(budget.spentMs()),
      pointsPerMinute: 0,
      jobs: earlier?.jobs ?? 1,
    }
    return runner ? withSampleChanges(runner.testbed, result) : result
  }

  #isOver(): boolean {
    return this.#options.budget.isOutOfTime()
  }

  #testPoints(job: Job): Promise<void> {
    // A point that began within the budget is finished, also if another job hands it over.
    const own = job === this.#jobs.first ? this.#forFirstJob : []
    const isUsable = (): boolean => this.#jobs.isUsable(job)
    return this.#loop.work<AnyPlan, Tested>({
      owed: () => own.shift(),
      next: () => (isUsable() ? this.#queue.shift() : undefined),
      test: (plan, suspect) => this.#testPoint(job, plan, suspect),
      record: (plan, tested, isFinal) => (isFinal ? this.#conclude(job, plan, tested) : this.#ledger.suspect(plan, tested)),
      rest: () => this.#jobs.untilRoom(() => (isUsable() ? this.#loop.running : 0)).then(isUsable),
    })
  }

  async #testPoint(job: Job, plan: AnyPlan, suspect: (seen: Tested) => Promise<void>): Promise<Tested> {
    const { description } = titleOf(plan)
    const { signal } = job.runner.testbed.system
    const position = this.#total - this.#queue.length - 1
    this.#progress('testing', description, position, this.#total)
    const onConfirming = (): void => {
      this.#jobs.confirming.add(job)
      this.#progress('confirming', description, position, this.#total)
    }
    // Stopping the cluster can look like any outcome.
    const context = this.#contextOf(plan, onConfirming, async (seen) => (signal.aborted ? undefined : suspect(seen)))
    const tested = await job.test(plan, context).finally(() => this.#jobs.confirming.delete(job))
    signal.throwIfAborted()
    return tested
  }

  #conclude(job: Job, plan: AnyPlan, tested: Tested): void {
    if (!this.#jobs.isUsable(job)) {
      this.#queue.unshift(plan, ...this.#suspects.release(plan).map((other) => other.plan))
      return
    }
    if (tested.needsNetwork && !this.#jobs.first.runner.testbed.network?.isIsolated) {
      this.#ledger.notes.add(
        "Job 1, which has the machine's network, took over the points whose result may have been due to a host that was out of reach.",
      )
      if (tested.symptoms) this.#ledger.add(plan, { outcome: 'unconfirmed', symptoms: tested.symptoms, doubt: 'no-network' })
      this.#forFirstJob.push(plan)
      this.#queue.unshift(...this.#suspects.release(plan).map((other) => other.plan))
      return
    }
    const isInDoubt = tested.needsNetwork && tested.outcome === 'failed'
    this.#record(plan, isInDoubt ? { ...tested, outcome: 'unconfirmed', doubt: 'no-network' } : tested)
    this.#release(plan)
  }

  /** Decides the points that waited for this one. */
  #release(plan: AnyPlan): void {
    for (const other of this.#suspects.release(plan)) this.#joinOrRequeue(other)
  }

  #joinOrRequeue({ plan, symptoms }: Waiting): void {
    if (this.#ledger.found.has(plan, symptoms)) this.#record(plan, { outcome: 'failed', symptoms })
    else this.#queue.unshift(plan)
  }

  /** A point that waits is listed as unconfirmed, so that a partial hunt cannot pass over its symptoms. */
  #record(plan: AnyPlan, tested: Tested): void {
    if (tested.isInapplicable && !this.#options.only) this.#ledger.drop(plan, tested)
    else this.#ledger.add(plan, tested)
    const waiting = { plan, symptoms: tested.symptoms ?? [] }
    if (!tested.isWaiting) this.#tested++
    else if (!this.#suspects.wait(waiting)) this.#joinOrRequeue(waiting)
  }

  async #shrinkFindings({ runner }: Job, queue: [number, Finding][]): Promise<void> {
    const { findings } = this.#ledger
    for (let next = queue.shift(); next && !this.#isOver(); next = queue.shift()) {
      const [index, finding] = next
      const plan = finding.plan as AnyPlan
      if (isExplorePlan(plan) || !('point' in plan)) continue
      this.#progress('shrinking', finding.description, index, findings.length)
      try {
        const shrunk = await shrinkFinding(runner, plan, [finding.id, ...(finding.aliases ?? [])], () => this.#isOver())
        const { fault, description } = titleOf(shrunk?.plan ?? plan)
        // The runs that shrink a finding do not wait long enough to show again that the operator never retries.
        const failures = [...(shrunk?.evidence.failures ?? []), ...finding.failures.filter(({ check }) => check === noRetry)]
        const evidence = shrunk && maskEvidence(runner.testbed.observer.secrets, { ...shrunk.evidence, failures })
        this.#ledger.found.update(index, { ...evidence, fault, description, plan: shrunk?.plan ?? plan, isShrunk: !this.#isOver() })
      } catch (error) {
        if (!isObstacle(error)) throw error
      }
      await this.#loop.publish()
    }
  }

  #progress(phase: HuntProgress['phase'], description: string, done: number, of: number, news?: Partial<HuntProgress>): void {
    const remainingMs = this.#remainingMs()
    const findings = this.#ledger.findings.length
    this.#options.settings.onProgress?.({
      phase,
      done,
      of,
      findings,
      description,
      ...news,
      ...(Number.isFinite(remainingMs) && { remainingMs }),
    })
  }

  /** By the budget, or by the rate so far if that ends sooner. Infinite if neither is known. */
  #remainingMs(): number {
    const now = this.#options.clock.monotonic()
    const hasRate = this.#tested > this.#testedEarly && this.#testingEnded === undefined
    const done = this.#tested + this.#loop.running / 2
    const byRate = hasRate
      ? ((now - (this.#testingBegan ?? now)) / (done - this.#testedEarly)) * (this.#total - done)
      : Number.POSITIVE_INFINITY
    return Math.max(0, Math.round(Math.min(byRate, this.#options.budget.leftMs())))
  }
}
