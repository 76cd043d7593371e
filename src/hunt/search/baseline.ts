/** The fault-free runs of one workload on one cluster, and what they show to be a symptom in another run. */
import { codeOf, messageOf } from '../../base/errors.js'
import { Oracle } from '../oracle.js'
import { type Moment, Run } from '../run.js'
import { operatorError, symptomCodes } from '../run-errors.js'
import type { Testbed } from '../testbed.js'
import type { Difference, Evidence, Failure } from '../types.js'

/** The first run waits longer, to discover an operator that pauses between its writes. */
const firstRunFactor = 4
const resetAttemptsMax = 3

export class Baseline {
  readonly testbed: Testbed
  readonly references: Run[] = []
  /** What fails without any fault, such as an invariant, to a description. */
  readonly broken = new Map<string, string>()
  oracle: Oracle
  settleMs: number
  /** What varies although the references may agree on it, such as a list whose order one fault changed in some runs only. */
  readonly #varying: Set<string>
  /** By stage, the longest time for which a reference has stayed there. */
  readonly #lingeredMs = new Map<number, number>()
  #isSettleKnown: boolean

  /** `related` has learned a longer form of the workload. */
  constructor(testbed: Testbed, related?: Baseline) {
    this.testbed = testbed
    this.oracle = new Oracle([], testbed.read)
    this.settleMs = related?.settleMs ?? testbed.settings.settleMs
    this.#varying = new Set(related?.oracle.varying)
    this.#isSettleKnown = related !== undefined
  }

  async learn(lingerUntil?: Moment): Promise<void> {
    const run = await this.#execute(this.settleMs * (this.#isSettleKnown ? 1 : firstRunFactor), lingerUntil)
    if (!run.writes.some(({ change }) => change > 0 || run.changes.length === 0))
      throw operatorError(
        this.testbed,
        'NoWrites',
        'The operator changed no object in response to the workload. Check its namespace and permissions, or add a wait step if it is slow.',
      )
    this.#isSettleKnown = true
    this.settleMs = Math.max(this.settleMs, 1.5 * run.longestPauseMs)
    this.references.push(run)
    this.addVarying([])
    for (const { check, message } of run.failures)
      this.broken.set(check, `${check} is violated even without faults, so it was not checked (--ignore ${check} accepts that): ${message}`)
  }

  async #execute(settleMs: number, lingerUntil: Moment | undefined): Promise<Run> {
    for (let attempt = 1; ; attempt++)
      try {
        return await new Run(this.testbed, { settleMs, lingerUntil }).execute()
      } catch (error) {
        if (codeOf(error) !== 'ResetFailed' || attempt === resetAttemptsMax) throw error
      }
  }

  /** False if the run failed. That must not end the hunt, which may have findings by now. */
  async learnAgain(lingerUntil?: Moment): Promise<boolean> {
    try {
      await this.learn(lingerUntil)
      return true
    } catch (error) {
      if (![...symptomCodes, 'NoWrites', 'CheckFailed'].includes(codeOf(error) ?? '')) throw error
      this.broken.set('control', `A later run without faults failed: ${messageOf(error)}`)
      return false
    }
  }

  /** Adds a reference. It stays at this stage for as long, unless an earlier one has. False if it failed. */
  async control(moment: Moment | undefined): Promise<boolean> {
    if (moment && moment.afterMs <= (this.#lingeredMs.get(moment.stage) ?? 0)) return this.learnAgain()
    // With some slack, the next finding of this stage seldom needs a long run.
    const longer = moment && { ...moment, afterMs: 1.1 * moment.afterMs }
    const hasPassed = await this.learnAgain(longer)
    if (hasPassed && longer) this.#lingeredMs.set(longer.stage, longer.afterMs)
    return hasPassed
  }

  addVarying(values: readonly string[]): void {
    for (const value of values) this.#varying.add(value)
    const states = this.references.map((run) => run.states)
    this.oracle = new Oracle(states, this.testbed.read, this.#varying)
  }

  failures(run: Run): Failure[] {
    return run.failures.filter(({ check }) => !this.broken.has(check))
  }

  /** By what the oracle knows now, which may be more than it knew during the run. */
  #differences({ compared }: Run): Difference[] {
    return compared ? this.oracle.compare(compared.stage, compared.state) : []
  }

  symptoms(run: Run): string[] {
    const differences = this.#differences(run).flatMap(({ object, type, fields }) =>
      type === 'changed' ? fields.map(({ path }) => `${object}: ${path}`) : `${object}: ${type}`,
    )
    return [...new Set([...differences, ...this.failures(run).map(({ check }) => check)])]
  }

  evidence(run: Run): Evidence {
    const [differences, failures] = [this.#differences(run), this.failures(run)]
    const keys = [...failures.map(({ check }) => check), ...differences.map(({ object }) => object)]
    const causes = [...new Set(keys.flatMap((key) => run.causes.get(key) ?? []))]
    return { differences, failures, ...(causes.length > 0 && { causes }), timeline: run.timeline, output: run.output }
  }
}
