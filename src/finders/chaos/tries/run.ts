/** Tries generated plans on a live cluster until one fails, the time is up or the work is done. The simulator gets its turns in between. */
import { CodedError, messageOf } from '../../../base/errors.js'
import type { Decision, HiddenCount, Outcome } from '../../../base/obligations.js'
import type { Candidate, SearchPlans } from '../../../faults/candidates/candidate.js'
import { type ControlProblem, hasStarted, isProven, problemOf, symptomsOf } from '../../../faults/confirmation.js'
import type { ContentionResult } from '../../../faults/contention/result.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { plainReasons } from '../../../faults/report/loss.js'
import type { ChaosResult } from '../../../faults/result.js'
import { highestCounts } from '../../../faults/verdicts/hidden.js'
import { type SearchLimits, SearchLoop } from '../../../faults/verdicts/search/loop.js'
import { type Conditions, type Job, SearchJobs, type SideJobs } from './jobs.js'
import type { MachineLoad } from './overload.js'
import { inShard, Rounds } from './rounds.js'
import { hasHostCommands } from './sharing.js'
import { describeSimulated, failureOf, type SimulatedRun, type SimulatedRuns } from './simulation.js'
import type { SimulatorTurns } from './turns.js'
import { assessSearch, describeFailure, hasResult, isFailure, lastChecksSubject, type SearchFacts, type Try } from './verdict.js'

/** Its own `plansFor` and `run` are those of the first job, which also confirms failures. */
export interface SearchOptions extends SearchLimits, Job {
  /** Called once the first plans are known. It needs `isFresh`. */
  readonly sideJobs?: (() => Promise<SideJobs | undefined>) | undefined
  /** Without it, no run counts as overloaded. */
  readonly load?: MachineLoad
  /** Whether no run meets data or damage that an earlier one has left. */
  readonly isFresh: boolean
  /** As in SearchScope. */
  readonly faults?: readonly string[]
  readonly allowPartial: boolean
  /** Set if the search has no budget. It then ends once it has the evidence for a pass, or has made too many tries for it. */
  readonly endsWhenDone?: boolean
  /** Absent if the search has no simulated part. It needs a single job. */
  readonly simulation?: SimulatorTurns | undefined
  readonly signal: AbortSignal
  /** Tries only this part of the plans, such as '2/4'. */
  readonly shard?: string | undefined
  /** Continues after these tries of a search with the same plans. Those that failed or have no result are made again. */
  readonly earlier?: SearchProgress | undefined
  /** Called after each try with what a later search needs to continue. */
  readonly onProgress?: (progress: SearchProgress) => Promise<void>
  /** Called when a try has failed, and again if that is confirmed. It gets the result so far. */
  readonly onFailure?: (result: SearchResult) => Promise<void>
  /** Called when the verdict of a try's run does not count. Its plan is tried again. */
  readonly onVoid?: (number: number, reason: string) => void
  readonly onFinding?: (title: string) => void
}

export interface SearchProgress {
  readonly tries: readonly Try[]
  readonly contention: readonly ContentionResult[]
  readonly hidden: readonly HiddenCount[]
  /** The titles of the plans that failed in a try that did not count, and have no result yet. */
  readonly unexplained: readonly string[]
  readonly simulation?: SimulatedRuns | undefined
}

export interface SearchResult extends Decision {
  /** Pass it as the seed to generate the same plans again. */
  readonly seed: string
  /** A try that failed is the last. */
  readonly tries: readonly Try[]
  /** The simulated runs. Absent if the search had no simulated part. */
  readonly simulation?: SimulatedRuns
  /**
   * The run that failed, or else the first whose failure was not confirmed, or else the last try that ended. For a simulated failure, it has
   * only the verdict.
   */
  readonly run?: ChaosResult
  /** Names the try of that run. */
  readonly shown?: string
}

type Attempt = Conditions & { readonly tried: Try; readonly run: ChaosResult; readonly isVoid?: boolean }

interface Disturbance {
  readonly reason: string
  /** Default: one fewer than before. */
  readonly jobsMax?: number
  readonly isTransient?: boolean
}

const confirmationsMax = 2
const controlMs = 2_000
/** Load can leave a try without a result. A search without a budget repeats a strong plan more often, because it has no later round. */
const retriesMax = { withBudget: 1, withoutBudget: 4 }
/** The live work is done after this many tries beyond the strong plans, even if the evidence for a pass is still missing. */
const spareTries = 12

/** Rejects only if the first plans cannot be generated, none of them is in the shard, or `sideJobs` rejects. */
export async function search(base: Plan, options: SearchOptions): Promise<SearchResult> {
  const first = await options
    .plansFor(base)
    .catch((error: unknown) => (options.deadline?.aborted ? { candidates: [], skipped: [], missing: [] } : Promise.reject(error)))
  if (first.candidates.length > 0 && inShard(first.candidates, options.shard).length === 0)
    throw new CodedError(
      'InvalidOption',
      `Cannot search shard ${options.shard}: it has none of the ${first.candidates.length} plans. Use fewer shards`,
    )
  const side = options.deadline?.aborted ? undefined : await options.sideJobs?.()
  return new Search(base, options, first, side).execute()
}

/** A contest needs a winner in only one try, which the search's own verdict checks. */
const withOptionalContests = (plan: Plan): Plan =>
  plan.contention ? { ...plan, optionalContests: [...(plan.optionalContests ?? []), '*'] } : plan

class Search {
  readonly #base: Plan
  readonly #options: SearchOptions
  readonly #first: SearchPlans
  readonly #rounds: Rounds
  readonly #jobs: SearchJobs
  readonly #loop: SearchLoop
  readonly #tries = new Map<number, Try>()
  /** The failures that wait for their repeats until all other tries have ended. */
  readonly #suspects: Attempt[] = []
  /** The symptoms of the earlier failures. None was confirmed, or the search would have ended. */
  readonly #suspected = new Set<string>()
  /** The titles of the tries that did not count. */
  readonly #discarded = new Set<string>()
  /** Those of them that failed, until their plans have a result. */
  readonly #unexplained: Set<string>
  readonly #contention: ContentionResult[] = []
  /** The failures of an earlier search, until their plans have a new result. */
  #earlierFailures: Try[]
  readonly #earlierTries: number
  #hidden: HiddenCount[]
  #begun: number
  /** The tries of required plans that run now. */
  #requiredRunning = 0
  /** Whether the last try may have left damage, and the run that looks for it has not ended. */
  #isUnchecked = false
  #latest: Attempt | undefined
  #hasUnsavedFailure = false
  #shown: Pick<SearchResult, 'run' | 'shown'> = {}
  /** The first run without faults on a reused installation. */
  #baseline: ChaosResult | undefined

  constructor(base: Plan, options: SearchOptions, first: SearchPlans, side: SideJobs | undefined) {
    this.#base = base
    this.#options = options
    this.#first = first
    const { tries = [], contention = [], hidden = [], unexplained = [] } = options.earlier ?? {}
    const done = tries.filter((one) => hasResult(one) && !isFailure(one))
    this.#rounds = new Rounds(
      base,
      first,
      options.shard,
      done.map(({ title }) => title),
    )
    this.#earlierFailures = tries.filter(isFailure)
    for (const one of tries) if (!isFailure(one)) this.#tries.set(one.number, one)
    this.#earlierTries = this.#begun = Math.max(0, ...tries.map(({ number }) => number))
    this.#contention.push(...contention)
    this.#hidden = [...hidden]
    this.#unexplained = new Set(unexplained)
    this.#jobs = new SearchJobs(options, side, options.load)
    const limits = { ...options, onFirstResult: () => void (this.#suspects.length === 0 && options.onFirstResult?.()) }
    this.#loop = new SearchLoop(limits, {
      save: () => this.#save(),
      findings: () => this.#findings(),
      announce: (title) => options.onFinding?.(title),
    })
  }

  async execute(): Promise<SearchResult> {
    const { signal, deadline, isOutOfTime } = this.#options
    const isWanted = (): boolean => !this.#isOver() && !isOutOfTime() && !this.#isDone()
    // The load of a further job may discard the running tries. An optional plan is not worth the loss of a required one.
    const isHeldBack = (): boolean => this.#requiredRunning > 0 && !this.#rounds.hasRequired
    try {
      await this.#requireHealth('the application is not healthy')
      if (this.#base.clients) await this.#requireHealth('the data is kept between tries, so a client must use new keys in each run')
      await this.#simulate()
      if (this.#simulatedFailure()) return this.#result()
      signal.throwIfAborted()
      do {
        await this.#jobs.each((job) => this.#work(job), { isWanted, isHeldBack })
        await this.#confirmSuspects()
      } while (isWanted())
    } catch (error) {
      if (!signal.aborted && !deadline?.aborted) return this.#result(`the search stopped early: ${messageOf(error)}`)
    }
    if (this.#isUnchecked && !signal.aborted) return this.#result('the time budget ended the check for damage after an inconclusive try')
    if (signal.aborted) return this.#result('the search was interrupted')
    const [earlier] = this.#earlierFailures
    if (earlier) return this.#result(`a try of the earlier search failed, and has no new result: ${earlier.title}`)
    const [unexplained] = this.#unexplained
    if (unexplained) return this.#result(`a try failed without the machine's network, and was not repeated with it: ${unexplained}`)
    return this.#result(this.#tries.size === 0 ? 'the time budget ran out before the first try. Raise --budget' : undefined)
  }

  #failures(): Try[] {
    return [...this.#tries.values()].filter(({ outcome }) => outcome === 'failed')
  }

  #simulatedFailure(): SimulatedRun | undefined {
    return failureOf(this.#options.simulation?.progress)
  }

  #findings(): { readonly id: string; readonly title: string }[] {
    const simulated = this.#simulatedFailure()
    if (simulated) return [{ id: simulated.seed, title: describeSimulated(simulated) }]
    return this.#failures().map((one) => ({ id: one.title, title: describeFailure(one) }))
  }

  #isOver(): boolean {
    return this.#findings().length > 0 || this.#options.signal.aborted || this.#options.deadline?.aborted === true
  }

  #isDone(): boolean {
    return this.#options.endsWhenDone === true && this.#isLiveWorkDone()
  }

  /** Whether the live tries alone would pass without --allow-partial, or have used up their spare tries. */
  #isLiveWorkDone(): boolean {
    const facts = { ...this.#facts(), simulation: undefined, allowPartial: false }
    const strongPlans = facts.plans.candidates.filter(({ required }) => required).length
    if (this.#begun - this.#earlierTries >= strongPlans + spareTries) return true
    return this.#earlierFailures.length + this.#unexplained.size === 0 && assessSearch(facts).outcome === 'passed'
  }

  /** Gives the simulator its turn. No try runs meanwhile. */
  async #simulate(): Promise<void> {
    const { simulation } = this.#options
    if (!simulation || this.#isOver()) return
    await simulation.takeTurn(this.#isLiveWorkDone(), () => this.#loop.publish())
    const failure = this.#simulatedFailure()
    if (failure) {
      const reasons = [...failure.message.split('\n'), `Replay it with: ${failure.replay}`]
      const run: ChaosResult = { ...verdictOnly(this.#base, 'failed', reasons, simulation.clock.now()), stage: 'sim' }
      this.#shown = { run, shown: `The simulated run of seed ${failure.seed}` }
      this.#hasUnsavedFailure = true
    }
    await this.#loop.publish()
  }

  async #save(): Promise<void> {
    const tries = [...this.#earlierFailures, ...this.#tries.values()]
    const unexplained = [...this.#unexplained]
    const simulation = this.#options.simulation?.progress
    await this.#options.onProgress?.({ tries, contention: this.#contention, hidden: this.#hidden, unexplained, simulation })
    if (!this.#hasUnsavedFailure) return
    this.#hasUnsavedFailure = false
    await this.#options.onFailure?.(this.#result())
  }

  #facts(stopped?: string): SearchFacts {
    const others = [...this.#tries.values()].filter(({ outcome }) => outcome !== 'failed').sort((a, b) => a.number - b.number)
    const candidates = inShard(this.#first.candidates, this.#options.shard)
    return {
      ...this.#options,
      base: this.#base,
      tries: [...others, ...this.#failures()],
      simulation: this.#options.simulation?.progress,
      stopped,
      plans: { ...this.#first, candidates },
      inOtherShards: this.#first.candidates.length - candidates.length,
      contention: this.#contention,
      hidden: this.#hidden,
    }
  }

  #result(stopped?: string): SearchResult {
    const facts = this.#facts(stopped)
    const { base, tries, simulation } = facts
    return { ...assessSearch(facts), seed: base.seed, tries, ...(simulation && { simulation }), hidden: this.#hidden, ...this.#shown }
  }

  #work(job: Job): Promise<void> {
    // A job can choose its plan only when its cluster is up, so the loop's candidate is the job itself.
    return this.#loop.work<Job, Attempt | undefined>({
      owed: () => (this.#begun === this.#earlierTries ? job : undefined),
      next: () => job,
      test: () => this.#tryNext(job),
      record: (_, attempt) => attempt && this.#record(attempt),
      rest: async () => {
        if (!this.#jobs.pool.isDraining) {
          await this.#checkAftermath()
          await this.#simulate()
        }
        return (await this.#jobs.mayGoOn(job)) && !this.#isOver() && !this.#isDone()
      },
    })
  }

  /** An error ends the search only if other jobs cannot have caused it. */
  async #tryNext(job: Job): Promise<Attempt | undefined> {
    let candidate: Candidate | undefined
    let attempt: Attempt | undefined
    try {
      candidate = await this.#rounds.take(job)
      if (!this.#jobs.pool.isDraining) attempt = await this.#try(job, candidate)
    } catch (error) {
      if (!this.#jobs.hasOpenedJobs) throw error
      if (!this.#isOver()) this.#jobs.reduce(`a try could not start beside the others: ${messageOf(error)}`)
    }
    if (candidate && !attempt) this.#rounds.putBack(candidate.title)
    return attempt
  }

  /** Resolves with undefined if the failure of another try has cancelled it. */
  async #try(job: Job, { title, plan, required }: Candidate): Promise<Attempt | undefined> {
    const number = ++this.#begun
    if (required) this.#requiredRunning++
    const ran = await this.#jobs.run(job, withOptionalContests(plan), `Try ${number}: ${title}`, number).finally(() => {
      if (required) this.#requiredRunning--
    })
    const { run } = ran
    const { verdict, lengthMs, observation } = run
    if (verdict.outcome === 'aborted' && this.#jobs.pool.signal.aborted) return undefined
    const observed = observation && { observedMs: observation.observedMs }
    const idleSteps = run.steps.filter(({ hits }) => hits === 0).map(({ name }) => name)
    const reasons = this.#isCutShort(run) ? ['the time budget ended it'] : plainReasons(run)
    const lastChecks = run.statements.flatMap(({ status, subject, message }) =>
      status === 'checked' && subject === lastChecksSubject ? message : [],
    )
    const tried: Try = {
      number,
      title,
      outcome: outcomeOf(run, ran.isParallel && hasHostCommands(plan)),
      reasons,
      plan,
      idleSteps,
      lengthMs,
      ...observed,
      ...(run.unrecovered && { unrecovered: run.unrecovered }),
      ...(lastChecks.length > 0 && { lastChecks }),
    }
    const disturbance = verdict.outcome === 'aborted' && this.#isOver() ? undefined : disturbanceOf(job, run, ran)
    if (disturbance) {
      this.#discard(tried, disturbance)
      return { ...ran, tried: { ...tried, outcome: 'inconclusive', reasons: [disturbance.reason] }, isVoid: true }
    }
    if (required && !hasResult(tried)) this.#rounds.retry(title, retriesMax[this.#options.endsWhenDone ? 'withoutBudget' : 'withBudget'])
    if (verdict.outcome === 'failed') this.#jobs.pool.cancel()
    else if (run.contention && !this.#isCutShort(run)) this.#contention.push(run.contention)
    if (tried.outcome === 'unconfirmed') this.#suspects.push({ ...ran, tried })
    return { ...ran, tried }
  }

  /** One overload may be a burst of other work. If it hits the same plan again, the jobs are too many. */
  #discard({ number, title }: Try, { reason, jobsMax, isTransient }: Disturbance): void {
    this.#options.onVoid?.(number, reason)
    if (!isTransient || (this.#discarded.has(title) && this.#jobs.hasOpenedJobs)) this.#jobs.reduce(reason, jobsMax)
    this.#discarded.add(title)
    this.#rounds.putBack(title)
  }

  #isCutShort({ verdict }: ChaosResult): boolean {
    return verdict.outcome === 'aborted' && this.#options.deadline?.aborted === true
  }

  #record(attempt: Attempt): void {
    const { tried, run, isVoid } = attempt
    const earlier = this.#shown.run
    this.#tries.set(tried.number, tried)
    this.#latest = attempt
    if (isVoid && run.verdict.outcome === 'failed') this.#unexplained.add(tried.title)
    if (isVoid) return
    if (hasResult(tried)) {
      this.#unexplained.delete(tried.title)
      this.#earlierFailures = this.#earlierFailures.filter(({ title }) => title !== tried.title)
    }
    this.#hasUnsavedFailure ||= run.verdict.outcome === 'failed'
    this.#hidden = highestCounts([...this.#hidden, ...(run.hidden ?? [])])
    if (!earlier || tried.outcome === 'failed' || (earlier.verdict.outcome !== 'failed' && !this.#isCutShort(run)))
      this.#shown = { run, shown: `Try ${tried.number}: ${tried.title}` }
  }

  /** Throws if the last try has left nothing to try the next one on. */
  async #checkAftermath(): Promise<void> {
    if (!this.#latest || this.#latest.isParallel || this.#failures().length > 0 || this.#options.signal.aborted) return
    const { outcome } = this.#latest.tried
    const run = this.#latest.run
    if (outcome !== 'unconfirmed' && (!hasStarted(run) || run.verdict.outcome === 'aborted'))
      throw new Error(run.verdict.reasons.join('; '))
    this.#isUnchecked = outcome === 'inconclusive'
    if (outcome === 'inconclusive' || outcome === 'unconfirmed') await this.#requireHealth('a try has left damage')
    this.#isUnchecked = false
  }

  async #confirmSuspects(): Promise<void> {
    for (const suspect of this.#suspects.splice(0)) {
      if (this.#failures().length > 0) break
      this.#record({ ...suspect, ...(await this.#confirm(suspect)) })
      await this.#loop.publish()
      this.#options.onFirstResult?.()
      await this.#checkAftermath()
    }
  }

  /** Only a run that had the machine to itself confirms a failure. One under overload is no evidence, so both repeats must fail. */
  async #confirm({ tried, run, isParallel, isOverloaded }: Attempt): Promise<Pick<Attempt, 'tried' | 'run'>> {
    let symptoms = isOverloaded ? [] : symptomsOf(run)
    let hasRunAgain = false
    let symptom = isParallel ? undefined : symptoms.find((one) => this.#suspected.has(one))
    for (const one of symptoms) this.#suspected.add(one)
    for (let n = 0; !symptom && n < confirmationsMax && (n === 0 || !this.#options.isOutOfTime()); n++) {
      // The application was healthy before the try, so lasting damage confirms the failure.
      if ((await this.#control())?.isDamage) return { tried: { ...tried, outcome: 'failed' }, run }
      const { run: again, isOverloaded: isDoubtful } = await this.#run(tried.plan, 'Confirming the failure')
      if (isDoubtful && !isProven(again)) continue
      hasRunAgain ||= again.verdict.outcome === 'passed' || again.verdict.outcome === 'failed'
      symptom = symptomsOf(again).find((one) => symptoms.includes(one))
      if (isProven(again) || (symptom && (isParallel || isOverloaded))) {
        const repeat = isProven(again) ? isProven(run) && { repeated: true } : symptom && { repeated: true, symptom }
        return { tried: { ...tried, outcome: 'failed', reasons: plainReasons(again), ...repeat }, run: again }
      }
      if (isOverloaded) symptoms = symptomsOf(again)
    }
    return {
      tried: symptom ? { ...tried, outcome: 'failed', repeated: true, symptom } : { ...tried, ...(hasRunAgain && { repeated: false }) },
      run,
    }
  }

  /** What a run without faults finds on a reused installation. */
  async #control(): Promise<ControlProblem | undefined> {
    if (this.#options.isFresh) return undefined
    const { run: result, isOverloaded } = await this.#run(
      { ...this.#base, steps: [], durationMs: controlMs },
      'Checking the application without faults',
    )
    this.#baseline ??= result
    const problem = problemOf(result, this.#baseline)
    return problem && isOverloaded ? { ...problem, isDamage: false } : problem
  }

  async #requireHealth(cause: string): Promise<void> {
    const problem = await this.#control()
    if (problem)
      throw new Error(
        `${problem.isDamage ? cause : 'the application could not be checked'}. A run without faults did not pass (${problem.message})`,
      )
  }

  /** Rejects if the run was cancelled before it had failed, because it then shows nothing about another run. */
  async #run(plan: Plan, title: string): Promise<Conditions & { readonly run: ChaosResult }> {
    const { signal, deadline } = this.#options
    for (const one of [signal, deadline]) one?.throwIfAborted()
    const result = await this.#jobs.run(this.#options, withOptionalContests(plan), title)
    if (result.run.verdict.outcome !== 'failed') for (const one of [signal, deadline]) one?.throwIfAborted()
    return result
  }
}

/** Why a try does not count. A failure under overload still does, as a suspect, because the load may not be its cause. */
function disturbanceOf(job: Job, run: ChaosResult, { isParallel, isOverloaded }: Conditions): Disturbance | undefined {
  const { outcome, reasons } = run.verdict
  if (job.hasMissedNetwork?.()) return { reason: "a client or probe needs the machine's network", jobsMax: 1 }
  if (outcome === 'failed') return undefined
  if (isOverloaded) return { reason: 'the machine was overloaded', isTransient: true }
  if (!isParallel) return undefined
  return hasStarted(run) && outcome !== 'aborted' ? undefined : { reason: `a try could not start beside the others: ${reasons.join('; ')}` }
}

/** A history is no proof if its client may have read the files of another try. */
function outcomeOf(run: ChaosResult, sharesFiles: boolean): Try['outcome'] {
  const { verdict, steps } = run
  if (verdict.outcome === 'failed') return isProven(run) && !sharesFiles ? 'failed' : 'unconfirmed'
  if (verdict.outcome === 'passed') return 'passed'
  const isIdle = verdict.outcome !== 'aborted' && steps.length > 0 && steps.every(({ injections, hits }) => injections > 0 && hits === 0)
  return isIdle ? 'no-effect' : 'inconclusive'
}

/** Takes the place of a live run in the reports, if the search has none to show. */
export function verdictOnly(plan: Plan, outcome: Outcome, reasons: readonly string[], startedAt: number): ChaosResult {
  const figures = { startedAt, lengthMs: 0, events: [], steps: [], probes: [], recoveries: [], statements: [] }
  return { plan, verdict: { outcome, within: 'safe', reasons }, outcome, stage: 'threads', ...figures }
}
