/** Tries generated plans on a live cluster until one fails or the time is up. */
import { messageOf } from '../../base/errors.js'
import type { Decision, HiddenCount } from '../../base/obligations.js'
import { highestCounts } from '../../checks/hidden.js'
import { type SearchLimits, SearchLoop } from '../../checks/search/loop.js'
import { type ControlProblem, hasStarted, isProven, problemOf, symptomsOf } from '../confirmation.js'
import type { ContentionResult } from '../contention/result.js'
import type { Plan } from '../plan/plan.js'
import type { ChaosResult } from '../result.js'
import type { Candidate, OfferedPlans } from './candidate.js'
import { assessSearch, describeFailure, hasResult, type Try } from './verdict.js'

export interface SearchOptions extends SearchLimits {
  /** Called before each try, because pods move. */
  readonly plansFor: (base: Plan) => Promise<OfferedPlans>
  /** The signal and the deadline must both cancel it. */
  readonly run: (plan: Plan, title: string) => Promise<ChaosResult>
  /** Whether no run meets data or damage that an earlier one has left. */
  readonly isFresh: boolean
  /** As in SearchScope. */
  readonly faults?: readonly string[]
  readonly allowPartial: boolean
  readonly signal: AbortSignal
  /** Called when a try has failed, and again if that is confirmed. It gets the result so far. */
  readonly onFailure?: (result: SearchResult) => Promise<void>
  readonly onFinding?: (title: string) => void
}

export interface SearchResult extends Decision {
  readonly seed: string
  readonly tries: readonly Try[]
  /** The run that failed, or else the first whose failure was not confirmed, or else the last that ended. */
  readonly run?: ChaosResult
  /** Names the try of that run. */
  readonly shown?: string
}

type Attempt = { readonly tried: Try; readonly run: ChaosResult }

const confirmationsMax = 2
const controlMs = 2_000

/** Rejects only if the first plans cannot be generated. */
export async function search(base: Plan, options: SearchOptions): Promise<SearchResult> {
  const first = await options
    .plansFor(base)
    .catch((error: unknown) => (options.deadline?.aborted ? { candidates: [], skipped: [] } : Promise.reject(error)))
  const run: SearchOptions['run'] = (plan, title) => options.run(withOptionalContests(plan), title)
  return new Search(base, { ...options, run }, first).execute()
}

/** A contest needs a winner in only one try, which the search's own verdict checks. */
const withOptionalContests = (plan: Plan): Plan =>
  plan.contention ? { ...plan, optionalContests: [...(plan.optionalContests ?? []), '*'] } : plan

class Search {
  readonly #base: Plan
  readonly #options: SearchOptions
  readonly #first: OfferedPlans
  readonly #tries: Try[] = []
  /** The titles that have had their turn in this round. Each round draws all plans again. */
  readonly #done = new Set<string>()
  /** The symptoms of the earlier failures. None was confirmed, or the search would have ended. */
  readonly #suspected = new Set<string>()
  readonly #contention: ContentionResult[] = []
  #hidden: HiddenCount[] = []
  #round = 1
  /** Whether the last try may have left damage, and the run that looks for it has not ended. */
  #isUnchecked = false
  #latest: ChaosResult | undefined
  #shown: Pick<SearchResult, 'run' | 'shown'> = {}
  /** The first run without faults on a reused installation. */
  #baseline: ChaosResult | undefined

  constructor(base: Plan, options: SearchOptions, first: OfferedPlans) {
    this.#base = base
    this.#options = options
    this.#first = first
  }

  async execute(): Promise<SearchResult> {
    const { signal, deadline, onFailure, onFinding } = this.#options
    const tries = this.#tries
    const loop = new SearchLoop(this.#options, {
      save: () => this.#latest?.verdict.outcome === 'failed' && onFailure?.(this.#result()),
      findings: () => tries.filter(({ outcome }) => outcome === 'failed').map((one) => ({ id: one.title, title: describeFailure(one) })),
      announce: (title) => onFinding?.(title),
    })
    try {
      await this.#requireHealth('the application is not healthy')
      if (this.#base.clients) await this.#requireHealth('the data is kept between tries, so a client must use new keys in each run')
      await loop.work<number, Attempt>({
        owed: () => (tries.length === 0 ? 1 : undefined),
        next: () => tries.length + 1,
        test: (number, suspect) => this.#try(number, suspect),
        record: (number, attempt) => this.#record(number, attempt),
        rest: () => this.#mayGoOn(),
      })
    } catch (error) {
      if (!signal.aborted && !deadline?.aborted) return this.#result(`the search stopped early: ${messageOf(error)}`)
    }
    if (this.#isUnchecked && !signal.aborted) return this.#result('the time budget ended the check for damage after an inconclusive try')
    if (signal.aborted) return this.#result('the search was interrupted')
    return this.#result(tries.length === 0 ? 'the time budget ran out before the first try. Raise --budget' : undefined)
  }

  #result(stopped?: string): SearchResult {
    const [base, tries] = [this.#base, [...this.#tries]]
    const decision = assessSearch({
      ...this.#options,
      base,
      tries,
      stopped,
      plans: this.#first,
      contention: this.#contention,
      hidden: this.#hidden,
    })
    return { ...decision, seed: base.seed, tries, hidden: this.#hidden, ...this.#shown }
  }

  async #next(): Promise<Candidate> {
    for (; ; this.#round++, this.#done.clear()) {
      const seed = this.#round === 1 ? this.#base.seed : `${this.#base.seed}/${this.#round}`
      const { candidates } = this.#tries.length === 0 ? this.#first : await this.#options.plansFor({ ...this.#base, seed })
      const next = candidates.find(({ title }) => !this.#done.has(title))
      if (next) return next
    }
  }

  async #try(number: number, suspect: (attempt: Attempt) => Promise<void>): Promise<Attempt> {
    const { title, plan, required } = await this.#next()
    const run = await this.#options.run(plan, `Try ${number}: ${title}`)
    const { verdict, lengthMs, observation } = run
    const observed = observation && { observedMs: observation.observedMs }
    const idleSteps = run.steps.filter(({ hits }) => hits === 0).map(({ name }) => name)
    const reasons = this.#isCutShort(run) ? ['the time budget ended it'] : verdict.reasons
    const tried: Try = { title, outcome: outcomeOf(run), reasons, plan, idleSteps, lengthMs, ...observed }
    const isRetry = this.#tries.at(-1)?.title === title
    if (!required || isRetry || hasResult(tried)) this.#done.add(title)
    if (run.contention && verdict.outcome !== 'failed' && !this.#isCutShort(run)) this.#contention.push(run.contention)
    if (tried.outcome !== 'unconfirmed') return { tried, run }
    await suspect({ tried, run })
    return this.#confirm({ tried, run })
  }

  #isCutShort({ verdict }: ChaosResult): boolean {
    return verdict.outcome === 'aborted' && this.#options.deadline?.aborted === true
  }

  #record(number: number, { tried, run }: Attempt): void {
    const earlier = this.#shown.run
    this.#tries[number - 1] = tried
    this.#latest = run
    this.#hidden = highestCounts([...this.#hidden, ...(run.hidden ?? [])])
    if (!earlier || tried.outcome === 'failed' || (earlier.verdict.outcome !== 'failed' && !this.#isCutShort(run)))
      this.#shown = { run, shown: `Try ${number}: ${tried.title}` }
  }

  /** Throws if the last try has left nothing to try the next one on. */
  async #mayGoOn(): Promise<boolean> {
    const [outcome, run] = [this.#tries.at(-1)?.outcome, this.#latest]
    if (outcome === 'failed' || !run || this.#options.signal.aborted) return false
    if (outcome !== 'unconfirmed' && (!hasStarted(run) || run.verdict.outcome === 'aborted'))
      throw new Error(run.verdict.reasons.join('; '))
    this.#isUnchecked = outcome === 'inconclusive'
    if (outcome === 'inconclusive' || outcome === 'unconfirmed') await this.#requireHealth('a try has left damage')
    this.#isUnchecked = false
    return true
  }

  async #confirm({ tried, run }: Attempt): Promise<Attempt> {
    const symptoms = symptomsOf(run)
    let hasRunAgain = false
    let symptom = symptoms.find((one) => this.#suspected.has(one))
    for (const one of symptoms) this.#suspected.add(one)
    for (let n = 0; !symptom && n < confirmationsMax && (n === 0 || !this.#options.isOutOfTime()); n++) {
      // The application was healthy before the try, so lasting damage confirms the failure.
      if ((await this.#control())?.isDamage) return { tried: { ...tried, outcome: 'failed' }, run }
      const again = await this.#run(tried.plan, 'Confirming the failure')
      if (isProven(again)) return { tried: { ...tried, outcome: 'failed', reasons: again.verdict.reasons }, run: again }
      hasRunAgain ||= again.verdict.outcome === 'passed' || again.verdict.outcome === 'failed'
      symptom = symptomsOf(again).find((one) => symptoms.includes(one))
    }
    return {
      tried: symptom ? { ...tried, outcome: 'failed', repeated: true, symptom } : { ...tried, ...(hasRunAgain && { repeated: false }) },
      run,
    }
  }

  /** What a run without faults finds on a reused installation. */
  async #control(): Promise<ControlProblem | undefined> {
    if (this.#options.isFresh) return undefined
    const result = await this.#run({ ...this.#base, steps: [], durationMs: controlMs }, 'Checking the application without faults')
    this.#baseline ??= result
    return problemOf(result, this.#baseline)
  }

  async #requireHealth(cause: string): Promise<void> {
    const problem = await this.#control()
    if (problem)
      throw new Error(
        `${problem.isDamage ? cause : 'the application could not be checked'}. A run without faults did not pass (${problem.message})`,
      )
  }

  /** Rejects if the run was cancelled before it had failed, because it then shows nothing about another run. */
  async #run(plan: Plan, title: string): Promise<ChaosResult> {
    const { run, signal, deadline } = this.#options
    for (const one of [signal, deadline]) one?.throwIfAborted()
    const result = await run(plan, title)
    if (result.verdict.outcome !== 'failed') for (const one of [signal, deadline]) one?.throwIfAborted()
    return result
  }
}

function outcomeOf(run: ChaosResult): Try['outcome'] {
  const { verdict, steps } = run
  if (verdict.outcome === 'failed') return isProven(run) ? 'failed' : 'unconfirmed'
  if (verdict.outcome === 'passed') return 'passed'
  const isIdle = verdict.outcome !== 'aborted' && steps.length > 0 && steps.every(({ injections, hits }) => injections > 0 && hits === 0)
  return isIdle ? 'no-effect' : 'inconclusive'
}
