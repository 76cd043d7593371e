/** Learns the fault-free behaviour, tests each point, and confirms what fails. */
import { codeOf, messageOf } from '../base/errors.js'
import type { Plan } from '../chaos/plan/plan.js'
import { orderKey } from './fields.js'
import { viewOf } from './injectors.js'
import { Oracle } from './oracle.js'
import { plansOf } from './points.js'
import { type Moment, operatorError, Run, symptomCodes } from './run.js'
import type { Testbed } from './testbed.js'
import type { Difference, Failure, Finding, HuntPlan, HuntProgress, HuntResult, PointResult } from './types.js'
import { decide, describeChecks } from './verdict.js'

const referenceRuns = 3
/** The first run waits longer, to discover an operator that pauses between its writes. */
const firstRunFactor = 4
const confirmationFactor = 3
const attemptsMax = 3
const orderRounds = 5

type Title = Pick<PointResult, 'fault' | 'description'>
type Outcome = Omit<PointResult, keyof Title>

const titleOf = (plan: HuntPlan | Plan): Title =>
  'point' in plan ? { fault: plan.point.fault, description: plan.description } : { fault: 'plan', description: `Chaos plan "${plan.name}"` }

export class Search {
  readonly #testbed: Testbed
  readonly #references: Run[] = []
  readonly #findings: Finding[] = []
  readonly #points: PointResult[] = []
  /** Symptoms, to the finding's number. */
  readonly #known = new Map<string, number>()
  readonly #notes = new Set<string>()
  /** Lists whose order the same fault changed in some runs only. */
  readonly #randomOrders = new Set<string>()
  /** What fails without any fault, such as an invariant, to a description. */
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
    const { clock, settings, cluster } = this.#testbed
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
    const tested = this.#points.filter(({ outcome }) => outcome !== 'skipped').length
    for (const { actor, message } of cluster.crashes())
      this.#notes.add(`The cluster's own actor "${actor}" crashed during the hunt: ${message}`)
    const varying = [...this.#oracle.varying].sort()
    const { verdict, reasons } = decide(this.#points, [...this.#broken.values()])
    return {
      verdict,
      command: settings.command,
      findings: this.#findings,
      points: this.#points,
      varying,
      checked: describeChecks(this.#testbed, this.#oracle.kinds(), varying.length),
      notes: [...this.#notes, ...reasons],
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
    this.#rebuildOracle()
    for (const { check, message } of run.failures)
      this.#broken.set(
        check,
        `${check} is violated even without faults, so it was not checked (--ignore ${check} accepts that): ${message}`,
      )
  }

  /** False if the run failed. That must not end the hunt, which may have findings by now. */
  async #learnAgain(lingerUntil?: Moment): Promise<boolean> {
    try {
      await this.#learn(lingerUntil)
      return true
    } catch (error) {
      if (![...symptomCodes, 'NoWrites'].includes(codeOf(error) ?? '')) throw error
      this.#broken.set('control', `A later run without faults failed: ${messageOf(error)}`)
      return false
    }
  }

  #rebuildOracle(): void {
    const states = this.#references.map((run) => run.states)
    this.#oracle = new Oracle(states, this.#testbed.read, this.#randomOrders)
  }

  #plans(): HuntPlan[] {
    const { operator, settings } = this.#testbed
    const faults = new Set(settings.faults)
    if (operator.cachedReads.size === 0 && faults.delete('stale-view'))
      this.#notes.add('No stale-view points: the operator made no get or list with resourceVersion=0.')
    if (!operator.hasWatched && faults.delete('missed-event')) this.#notes.add('No missed-event points: the operator opened no watch.')
    // With a single cache, both kinds of stale view are the same.
    const isRedundant = ({ point }: HuntPlan): boolean =>
      'resources' in point && point.resources === 'changed' && operator.cachedReads.size === 1
    const latest = this.#references.at(-1)
    const applies = ({ point }: HuntPlan): boolean => point.fault !== 'stale-view' || Boolean(latest && viewOf(point, latest))
    return plansOf(this.#references, [...faults]).filter((plan) => applies(plan) && !isRedundant(plan))
  }

  /** Tries again if the fault did not act, or if the run stopped early at a difference that turned out to be harmless. */
  async #test(plan: HuntPlan | Plan): Promise<Outcome> {
    let outcome: Outcome = { outcome: 'not-reached' }
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      this.#progress('testing', titleOf(plan))
      const first = await this.#attempt(plan, 1)
      const symptoms = this.#symptoms(first)
      if (!this.#hasActed(plan, first)) {
        if (outcome.outcome === 'not-reached' && symptoms.length > 0) outcome = { outcome: 'not-reached', symptoms }
        if (symptoms.length > 0) await this.#learnAgain(first.compared)
        continue
      }
      if (symptoms.length === 0) return { outcome: 'passed' }
      const known = this.#known.get(JSON.stringify(symptoms))
      if (known && !first.doubt) return { outcome: 'failed', finding: known }
      const confirmed = await this.#confirm(plan, first)
      if (confirmed) return confirmed
      outcome = { outcome: 'unconfirmed', symptoms }
    }
    return outcome
  }

  /** Undefined if the symptoms are explained, but the point still has to be run to its end. */
  async #confirm(plan: HuntPlan | Plan, first: Run): Promise<Outcome | undefined> {
    const title = titleOf(plan)
    this.#progress('confirming', title)
    const second = await this.#attempt(plan, confirmationFactor)
    // A run with a fault takes longer. An equally long run without one rules out what time alone changes, such as a pod's readiness.
    const hasControl = await this.#learnAgain(second.compared ?? first.compared)
    if (hasControl) await this.#learnOrders(plan, [first, second])
    const [symptoms, repeated] = [this.#symptoms(first), this.#symptoms(second)]
    if (symptoms.length === 0) return first.isComplete && repeated.length === 0 ? { outcome: 'passed' } : undefined
    const doubt = first.doubt ?? second.doubt
    if (doubt) this.#notes.add(doubt)
    if (doubt || !hasControl || !this.#hasActed(plan, second) || !repeated.some((symptom) => symptoms.includes(symptom)))
      return { outcome: 'unconfirmed', symptoms }
    const { timeline, output } = second
    const differences = this.#differences(second)
    const finding = this.#findings.push({ ...title, differences, failures: this.#failures(second), timeline, output, plan })
    this.#known.set(JSON.stringify(symptoms), finding)
    return { outcome: 'failed', finding }
  }

  /**
   * The order of a Go map is random, but so biased that a few runs often agree. So an order is a symptom only if the fault changes it in
   * several more runs, while it stays the same in as many runs without faults.
   */
  async #learnOrders(plan: HuntPlan | Plan, [first, second]: readonly [Run, Run]): Promise<void> {
    const isOrder = (symptom: string): boolean => symptom.endsWith(orderKey)
    // Any other symptom that both runs share is a finding already.
    if (this.#symptoms(first).some((symptom) => !isOrder(symptom) && this.#symptoms(second).includes(symptom))) return
    const suspects = (): string[] => this.#symptoms(first).filter(isOrder)
    for (let round = 0; round < orderRounds && suspects().length > 0; round++) {
      const again = this.#symptoms(round === 0 ? second : await this.#attempt(plan, 1))
      for (const order of suspects()) if (!again.includes(order)) this.#randomOrders.add(order)
      this.#rebuildOracle()
      if (round > 0 && suspects().length > 0) await this.#learnAgain()
    }
  }

  /** A chaos plan counts as having acted only at its end, which a failed run may not reach. */
  #hasActed(plan: HuntPlan | Plan, run: Run): boolean {
    return run.faultOffset !== undefined || (!('point' in plan) && this.#failures(run).length > 0)
  }

  #attempt(plan: HuntPlan | Plan, factor: number): Promise<Run> {
    const stepMs = Math.max(...this.#references.map(({ longestStepMs }) => longestStepMs))
    const { recoveryMs } = this.#testbed.settings
    // Slow crash loops and late damage seldom depend on the point, so only the first point of each fault waits for them.
    const isFirst = !this.#points.some(({ fault }) => fault === titleOf(plan).fault)
    const test = { plan, oracle: this.#oracle, recoveryMs: factor * recoveryMs, stepMs, watchMs: isFirst ? recoveryMs : 0 }
    return new Run(this.#testbed, { settleMs: this.#settleMs, test }).execute()
  }

  #failures(run: Run): Failure[] {
    return run.failures.filter(({ check }) => !this.#broken.has(check))
  }

  /** By what the oracle knows now, which may be more than it knew during the run. */
  #differences({ compared }: Run): Difference[] {
    return compared ? this.#oracle.compare(compared.stage, compared.state) : []
  }

  #symptoms(run: Run): string[] {
    const differences = this.#differences(run).flatMap(({ object, type, fields }) =>
      type === 'changed' ? fields.map(({ path }) => `${object}: ${path}`) : `${object}: ${type}`,
    )
    return [...new Set([...differences, ...this.#failures(run).map(({ check }) => check)])]
  }

  #progress(phase: HuntProgress['phase'], { description }: Title): void {
    this.#testbed.settings.onProgress?.({ phase, done: this.#points.length, of: this.#total, findings: this.#findings.length, description })
  }
}
