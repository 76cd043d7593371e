/** Tries generated plans on a live cluster until one fails or the time is up. */
import { messageOf } from '../../base/errors.js'
import { type Decision, decide, type Obligation, outOfScope, unmeasured } from '../../base/obligations.js'
import { formatDuration } from '../../checks/duration.js'
import { count } from '../../checks/report/parts.js'
import { type ContentionResult, goalsOf, summaryOf } from '../contention/result.js'
import { problemOf, symptomsOf } from '../live-shrink.js'
import type { Plan } from '../plan/plan.js'
import type { ChaosResult } from '../result.js'
import type { Candidate, SearchPlans } from './candidate.js'

export interface SearchOptions {
  /** Called before each try, because pods move. */
  readonly plansFor: (base: Plan) => Promise<SearchPlans>
  readonly run: (plan: Plan, title: string) => Promise<ChaosResult>
  /** Whether no run meets data or damage that an earlier one has left. */
  readonly isFresh: boolean
  readonly isOutOfTime: () => boolean
  readonly allowPartial: boolean
  readonly signal: AbortSignal
}

interface Try {
  readonly title: string
  /** `unconfirmed` is a failure that did not repeat. */
  readonly outcome: 'passed' | 'failed' | 'unconfirmed' | 'no-effect' | 'inconclusive'
  readonly reasons: readonly string[]
  readonly plan: Plan
  /** The names of its steps that had no effect. */
  readonly idleSteps: readonly string[]
  readonly lengthMs: number
  readonly observedMs?: number
  /** For a failure: whether another run had the same symptom. */
  readonly repeated?: boolean
}

export interface SearchResult extends Decision {
  readonly seed: string
  readonly tries: readonly Try[]
  /** The run that failed, or else the first whose failure was not confirmed, or else the last. */
  readonly run?: ChaosResult
}

const confirmationsMax = 2
const controlMs = 2_000

/** Rejects only if the first plans cannot be generated. */
export async function search(base: Plan, options: SearchOptions): Promise<SearchResult> {
  return new Search(base, options, await options.plansFor(base)).execute()
}

class Search {
  readonly #base: Plan
  readonly #options: SearchOptions
  readonly #first: SearchPlans
  readonly #tries: Try[] = []
  /** The titles that have had their turn in this round. Each round draws all plans again. */
  readonly #done = new Set<string>()
  /** The symptoms of the earlier failures. None was confirmed, or the search would have ended. */
  readonly #suspected = new Set<string>()
  readonly #contention: ContentionResult[] = []
  #round = 1
  #shown: ChaosResult | undefined
  /** The first run without faults on a reused installation. */
  #baseline: ChaosResult | undefined
  #stopped: string | undefined

  constructor(base: Plan, options: SearchOptions, first: SearchPlans) {
    this.#base = base
    this.#options = options
    this.#first = first
  }

  async execute(): Promise<SearchResult> {
    const { isOutOfTime, signal } = this.#options
    try {
      await this.#requireHealth('the application is not healthy')
      if (this.#base.clients) await this.#requireHealth('the data is kept between tries, so a client must use new keys in each run')
      do await this.#try(await this.#next())
      while (this.#tries.at(-1)?.outcome !== 'failed' && !isOutOfTime())
    } catch (error) {
      this.#stopped = signal.aborted ? 'the search was interrupted' : `the search stopped early: ${messageOf(error)}`
    }
    const failures = this.#tries.filter(({ outcome }) => outcome === 'failed').map(describeFailure)
    return { ...decide(failures, this.#obligations()), seed: this.#base.seed, tries: this.#tries, ...(this.#shown && { run: this.#shown }) }
  }

  async #next(): Promise<Candidate> {
    for (; ; this.#round++, this.#done.clear()) {
      const seed = this.#round === 1 ? this.#base.seed : `${this.#base.seed}/${this.#round}`
      const { candidates } = this.#tries.length === 0 ? this.#first : await this.#options.plansFor({ ...this.#base, seed })
      const next = candidates.find(({ title }) => !this.#done.has(title))
      if (next) return next
    }
  }

  async #try({ title, plan, required }: Candidate): Promise<void> {
    const result = await this.#run(plan, `Try ${this.#tries.length + 1}: ${title}`)
    const { verdict, lengthMs, observation, events } = result
    const isRetry = this.#tries.at(-1)?.title === title
    const observed = observation && { observedMs: observation.observedMs }
    const idleSteps = result.steps.filter(({ hits }) => hits === 0).map(({ name }) => name)
    const tried: Try = { title, outcome: outcomeOf(result), reasons: verdict.reasons, plan, idleSteps, lengthMs, ...observed }
    this.#tries.push(tried)
    if (result.contention && verdict.outcome !== 'failed') this.#contention.push(result.contention)
    if (this.#shown?.verdict.outcome !== 'failed' || tried.outcome === 'failed') this.#shown = result
    if (!required || isRetry || tried.outcome !== 'inconclusive') this.#done.add(title)
    if (verdict.outcome === 'failed') return this.#confirm(tried, result)
    const hasStarted = events.some((event) => event.type === 'phase' && event.phase === 'during')
    if (!hasStarted || verdict.outcome === 'aborted') throw new Error(verdict.reasons.join('; '))
    if (tried.outcome === 'inconclusive') await this.#requireHealth('a try has left damage')
  }

  async #confirm(tried: Try, result: ChaosResult): Promise<void> {
    const symptoms = symptomsOf(result)
    const conclude = (more: Partial<Try>): void => {
      this.#tries.splice(-1, 1, { ...tried, ...more })
      if (more.outcome) this.#shown = result
    }
    if (symptoms.some((one) => this.#suspected.has(one))) return conclude({ outcome: 'failed', repeated: true })
    for (const one of symptoms) this.#suspected.add(one)
    for (let n = 0; n < confirmationsMax && (n === 0 || !this.#options.isOutOfTime()); n++) {
      // The application was healthy before the try, so lasting damage confirms the failure.
      if (await this.#damage()) return conclude({ outcome: 'failed' })
      const again = await this.#run(tried.plan, 'Confirming the failure')
      if (symptomsOf(again).some((one) => symptoms.includes(one))) return conclude({ outcome: 'failed', repeated: true })
      conclude({ repeated: false })
    }
    if (tried.outcome !== 'failed') await this.#requireHealth('a try has left damage')
  }

  /** What a run without faults finds on a reused installation. */
  async #damage(): Promise<string | undefined> {
    if (this.#options.isFresh) return undefined
    const result = await this.#run({ ...this.#base, steps: [], durationMs: controlMs }, 'Checking the application without faults')
    this.#baseline ??= result
    return problemOf(result, this.#baseline)
  }

  async #requireHealth(cause: string): Promise<void> {
    const damage = await this.#damage()
    if (damage) throw new Error(`${cause}. A run without faults did not pass (${damage})`)
  }

  async #run(plan: Plan, title: string): Promise<ChaosResult> {
    const { run, signal } = this.#options
    signal.throwIfAborted()
    const result = await run(plan, title)
    signal.throwIfAborted()
    return result
  }

  #obligations(): Obligation[] {
    const tries = this.#tries
    const { candidates, skipped } = this.#first
    const isDecided = ({ title }: Candidate): boolean => tries.some((one) => one.title === title && one.outcome !== 'inconclusive')
    const open = candidates.filter((one) => !isDecided(one))
    const typesOf = (all: readonly { readonly plan: Plan }[]): string[] =>
      all.flatMap(({ plan }) => plan.steps.map(({ fault }) => fault.type))
    const untried = [...new Set(typesOf(open))].filter((type) => !typesOf(tries).includes(type))
    const effective = tries.filter(({ outcome }) => outcome === 'passed' || outcome === 'failed')
    const isBlind = !this.#base.clients && !this.#base.probes.some(({ phases }) => phases.includes('during'))
    const contention = this.#contention.length > 0 ? [summaryOf(this.#contention), ...goalsOf(this.#contention)] : []
    return [
      ...(this.#stopped ? [unmeasured(this.#stopped)] : []),
      { measured: effective.length, unmet: 'no try passed' },
      ...tries.flatMap(obligationOf),
      // A watch or a final read that never completes may be a bug, so no other try makes up for it.
      ...this.#contention.flatMap(({ doubts }) => doubts.map((doubt) => unmeasured(doubt))),
      ...contention.map((one) => ({ ...one, optional: this.#options.allowPartial })),
      ...open
        .filter(({ required }) => required)
        .map(({ title }) => ({ ...unmeasured(`no result for a strong fault: ${title}`), optional: this.#options.allowPartial })),
      ...(open.length > 0 ? [outOfScope(`${open.length} of ${count(candidates.length, 'plan')}`)] : []),
      ...(untried.length > 0 ? [outOfScope(`faults that were never tried: ${untried.join(', ')}`)] : []),
      ...skipped.map((line) => outOfScope(`left out: ${line}`)),
      ...(isBlind ? [outOfScope(`your application under the faults: add a client, or a probe with the phase "during"`)] : []),
    ]
  }
}

/** An anomaly in a history is proof by itself. Other failures can come from the machine's timing, and must repeat. */
function outcomeOf({ verdict, clients = [], contention, steps }: ChaosResult): Try['outcome'] {
  if (verdict.outcome === 'failed')
    return clients.some(({ anomaly }) => anomaly) || contention?.violations.length ? 'failed' : 'unconfirmed'
  if (verdict.outcome === 'passed') return 'passed'
  return steps.length > 0 && steps.every(({ injections, hits }) => injections > 0 && hits === 0) ? 'no-effect' : 'inconclusive'
}

function describeFailure({ title, reasons, repeated }: Try): string {
  const confirmation = repeated === undefined ? 'not run again' : repeated ? 'confirmed by another run' : 'not repeated by another run'
  return `${title} (${confirmation}): ${reasons[0]}`
}

function obligationOf(tried: Try): Obligation[] {
  const { title, outcome, reasons, observedMs, idleSteps } = tried
  const observed = observedMs ? `, observed for ${formatDuration(observedMs)} afterwards` : ''
  switch (outcome) {
    case 'passed':
      return [
        { measured: 1, met: title + observed, unmet: title },
        ...idleSteps.map((name) => outOfScope(`${title}: step "${name}" had no effect`)),
      ]
    case 'failed':
      return []
    case 'unconfirmed':
      return [unmeasured(`a failure: ${describeFailure(tried)}`)]
    case 'no-effect':
      return [outOfScope(`${title}: it had no effect`)]
    case 'inconclusive':
      return [outOfScope(`${title}: ${reasons[0]}`)]
  }
}
