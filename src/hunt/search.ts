/** Learns the fault-free behaviour, tests each point, and confirms what fails. */
import type { Plan } from '../chaos/plan.js'
import { Oracle } from './oracle.js'
import { plansOf } from './points.js'
import { type Moment, operatorError, Run } from './run.js'
import type { Testbed } from './testbed.js'
import type { Failure, Finding, HuntPlan, HuntProgress, HuntResult, PointResult } from './types.js'

const referenceRuns = 3
/** The first run waits longer, to discover an operator that pauses between its writes. */
const firstRunFactor = 4
const confirmationFactor = 3

type Title = Pick<PointResult, 'fault' | 'description'>

const titleOf = (plan: HuntPlan | Plan): Title =>
  'point' in plan ? { fault: plan.point.fault, description: plan.description } : { fault: 'plan', description: `Chaos plan "${plan.name}"` }

export class Search {
  readonly #testbed: Testbed
  readonly #references: Run[] = []
  readonly #findings: Finding[] = []
  readonly #points: PointResult[] = []
  /** Symptoms, to the finding's number. */
  readonly #known = new Map<string, number>()
  readonly #notes: string[] = []
  /** Invariants that are violated without any fault. */
  readonly #broken = new Map<string, string>()
  #oracle: Oracle
  #settleMs: number
  #total = 0

  constructor(testbed: Testbed) {
    this.#testbed = testbed
    this.#oracle = new Oracle([], testbed.read)
    this.#settleMs = testbed.settings.settleMs
  }

  async run(only: HuntPlan | Plan | undefined, began: number): Promise<HuntResult> {
    const { clock, settings } = this.#testbed
    for (let done = 0; done < referenceRuns; done++) {
      settings.onProgress?.({ phase: 'learning', done, of: referenceRuns, findings: 0, description: 'Run without faults' })
      await this.#learn()
    }
    const plans = only ? [only] : this.#plans()
    this.#total = plans.length
    const testingBegan = clock.monotonic()
    for (const plan of plans)
      this.#points.push({
        ...titleOf(plan),
        ...(clock.monotonic() - began < settings.budgetMs ? await this.#test(plan) : { outcome: 'skipped' }),
      })
    const tested = plans.length - this.#count('skipped')
    return {
      verdict: this.#verdict(),
      command: settings.command,
      findings: this.#findings,
      points: this.#points,
      varying: [...this.#oracle.varying].sort(),
      notes: [...this.#notes, ...[...this.#broken].map(([check, message]) => `${check} is violated even without faults: ${message}`)],
      durationMs: Math.round(clock.monotonic() - began),
      pointsPerMinute: tested && Math.round((tested * 600_000) / (clock.monotonic() - testingBegan)) / 10,
    }
  }

  async #learn(lingerUntil?: Moment): Promise<void> {
    const isFirst = this.#references.length === 0
    const run = await new Run(this.#testbed, { settleMs: this.#settleMs * (isFirst ? firstRunFactor : 1), lingerUntil }).execute()
    if (!run.writes.some(({ change }) => change > 0 || run.changes.length === 0))
      throw operatorError(
        this.#testbed,
        'NoWrites',
        'The operator changed no object in response to the workload. Check its namespace and permissions, or add a wait step if it is slow.',
      )
    this.#settleMs = Math.max(this.#settleMs, 1.5 * run.longestPauseMs)
    this.#references.push(run)
    this.#oracle = new Oracle(
      this.#references.map(({ states }) => states),
      this.#testbed.read,
    )
    for (const { check, message } of run.failures) this.#broken.set(check, message)
  }

  #plans(): HuntPlan[] {
    const { operator, settings } = this.#testbed
    const faults = new Set(settings.faults)
    if (operator.cachedReads.size === 0 && faults.delete('stale-view'))
      this.#notes.push('No stale-view points: the operator made no get or list with resourceVersion=0.')
    if (!operator.hasWatched && faults.delete('missed-event')) this.#notes.push('No missed-event points: the operator opened no watch.')
    // With a single cache, both kinds of stale view are the same.
    const isRedundant = ({ point }: HuntPlan): boolean =>
      'resources' in point && point.resources === 'changed' && operator.cachedReads.size === 1
    return plansOf(this.#references, [...faults]).filter((plan) => !isRedundant(plan))
  }

  async #test(plan: HuntPlan | Plan): Promise<Omit<PointResult, keyof Title>> {
    const title = titleOf(plan)
    // A chaos plan counts as having acted only at its end, which a failed run may not reach.
    const hasActed = (run: Run): boolean => run.faultOffset !== undefined || (title.fault === 'plan' && this.#failures(run).length > 0)
    this.#progress('testing', title)
    let first = await this.#attempt(plan, 1)
    if (!hasActed(first)) first = await this.#attempt(plan, 1)
    let symptoms = this.#symptoms(first)
    if (!hasActed(first)) return { outcome: 'not-reached', ...(symptoms.length > 0 && { symptoms }) }
    if (symptoms.length === 0) return { outcome: 'passed' }
    const known = this.#known.get(JSON.stringify(symptoms))
    if (known) return { outcome: 'failed', finding: known }
    this.#progress('confirming', title)
    const second = await this.#attempt(plan, confirmationFactor)
    // A run with a fault takes longer. An equally long run without one rules out what time alone changes, such as a pod's readiness.
    await this.#learn(second.compared)
    for (const run of [first, second]) if (run.compared) run.differences = this.#oracle.compare(run.compared.stage, run.compared.state)
    symptoms = this.#symptoms(first)
    if (symptoms.length === 0) return { outcome: 'passed' }
    if (!hasActed(second) || !this.#symptoms(second).some((symptom) => symptoms.includes(symptom)))
      return { outcome: 'unconfirmed', symptoms }
    const { differences, timeline, output } = second
    const finding = this.#findings.push({ ...title, differences, failures: this.#failures(second), timeline, output, plan })
    this.#known.set(JSON.stringify(symptoms), finding)
    return { outcome: 'failed', finding }
  }

  #attempt(plan: HuntPlan | Plan, factor: number): Promise<Run> {
    const stepMs = Math.max(...this.#references.map(({ longestStepMs }) => longestStepMs))
    const test = { plan, oracle: this.#oracle, recoveryMs: factor * this.#testbed.settings.recoveryMs, stepMs }
    return new Run(this.#testbed, { settleMs: this.#settleMs, test }).execute()
  }

  #failures(run: Run): Failure[] {
    return run.failures.filter(({ check }) => !this.#broken.has(check))
  }

  #symptoms(run: Run): string[] {
    const differences = run.differences.flatMap(({ object, type, fields }) =>
      type === 'changed' ? fields.map(({ path }) => `${object}: ${path}`) : `${object}: ${type}`,
    )
    return [...new Set([...differences, ...this.#failures(run).map(({ check }) => check)])]
  }

  #count(outcome: PointResult['outcome']): number {
    return this.#points.filter((point) => point.outcome === outcome).length
  }

  #verdict(): HuntResult['verdict'] {
    const skipped = this.#count('skipped')
    if (skipped > 0) this.#notes.push(`The time budget ran out with ${skipped} of ${this.#total} points untested.`)
    if (this.#findings.length > 0) return 'failed'
    if (skipped > 0) return 'inconclusive'
    if (this.#count('passed') > this.#total / 2) return 'passed'
    this.#notes.push(
      this.#total === 0
        ? 'None of the chosen faults applies to this operator.'
        : 'At least half of the points were not reached or not confirmed.',
    )
    return 'inconclusive'
  }

  #progress(phase: HuntProgress['phase'], { description }: Title): void {
    this.#testbed.settings.onProgress?.({ phase, done: this.#points.length, of: this.#total, findings: this.#findings.length, description })
  }
}
