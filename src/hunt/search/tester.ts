/** Tests one plan against a baseline, and confirms what fails. */

import { decide } from '../../base/obligations.js'
import { effectName } from '../faults/catalog.js'
import { orderKey } from '../fields.js'
import { Run } from '../run.js'
import type { Effect, Evidence, PointKind, PointResult } from '../types.js'
import type { Baseline } from './baseline.js'
import { type FaultPlan, titleOf } from './plans.js'

const confirmationFactor = 3
const attemptsMax = 3
const randomRounds = 5

const mayBeRandom = (symptom: string): boolean => symptom.endsWith(orderKey) || /^Pod \S*\*: (metadata|spec)\./.test(symptom)

export interface Tested {
  readonly outcome: Exclude<PointResult['outcome'], 'skipped'>
  readonly symptoms?: readonly string[]
  /** Absent in a failure whose symptoms are those of a known finding. */
  readonly evidence?: Evidence
  readonly effects?: readonly Effect[]
  /** In a point that is not reached: each attempt injected the fault at its place, and it had nothing to act on. */
  readonly isIdle?: boolean
  readonly notes?: readonly string[]
}

export interface TestContext {
  /** The faults that have had a point. Shared by all jobs. */
  readonly begun: Set<PointKind>
  isKnown(symptoms: readonly string[]): boolean
  onConfirming(): void
}

/** A run with the plan's faults. `factor` multiplies the recovery time. */
export function attempt(baseline: Baseline, plan: FaultPlan, { factor = 1, watchMs = 0, isPatient = false } = {}): Promise<Run> {
  const { testbed, references, oracle, settleMs } = baseline
  const stepMs = Math.max(...references.map(({ longestStepMs }) => longestStepMs))
  const { recoveryMs } = testbed.settings
  const dueMs = settleMs + (isPatient ? recoveryMs : 0)
  const test = { plan, oracle, references, recoveryMs: factor * recoveryMs, stepMs, watchMs, dueMs }
  return new Run(testbed, { settleMs, test }).execute()
}

/** A run without symptoms passes only if its faults had an effect. A random run needs one, as a fault can remove another's place. */
export function outcomeByEffects({ effects, testbed }: Run): Tested {
  const optional = testbed.settings.random !== undefined
  const obligations = effects.map(({ fault, measured }) => ({ measured, unmet: `no ${effectName(fault)}`, optional }))
  const { outcome, reasons } = decide([], obligations)
  return outcome === 'passed' ? { outcome, effects } : { outcome: 'not-reached', symptoms: reasons }
}

export class Tester {
  readonly #baseline: Baseline
  readonly #plan: FaultPlan
  readonly #context: TestContext
  readonly #watchMs: number

  constructor(baseline: Baseline, plan: FaultPlan, context: TestContext) {
    const { fault } = titleOf(plan)
    this.#baseline = baseline
    this.#plan = plan
    this.#context = context
    // Slow crash loops and late damage seldom depend on the point, so only the first point of each fault waits for them.
    this.#watchMs = context.begun.has(fault) ? 0 : baseline.testbed.settings.recoveryMs
    context.begun.add(fault)
  }

  /** Tries again if the fault did not act, or if the run stopped early at a difference that turned out to be harmless. */
  async test(): Promise<Tested> {
    let tested: Tested = { outcome: 'not-reached' }
    let idleRuns = 0
    for (let round = 0; round < attemptsMax; round++) {
      const first = await this.#attempt(1, round > 0)
      const symptoms = this.#baseline.symptoms(first)
      if (!this.#hasActed(first)) {
        if (tested.outcome === 'not-reached' && symptoms.length > 0) tested = { outcome: 'not-reached', symptoms }
        if (symptoms.length > 0) await this.#baseline.learnAgain(first.compared)
        continue
      }
      if (symptoms.length > 0 && this.#context.isKnown(symptoms) && !first.doubt) return { outcome: 'failed', symptoms }
      const result = symptoms.length === 0 ? outcomeByEffects(first) : await this.#confirm(first)
      if (!result) tested = { outcome: 'unconfirmed', symptoms }
      else if (result.outcome !== 'not-reached') return result
      else tested = { ...result, isIdle: ++idleRuns === attemptsMax }
    }
    return tested
  }

  /** Undefined if the symptoms are explained, but the point still has to be run to its end. */
  async #confirm(first: Run): Promise<Tested | undefined> {
    const baseline = this.#baseline
    this.#context.onConfirming()
    const second = await this.#attempt(confirmationFactor, true)
    // A run with a fault takes longer. An equally long run without one rules out what time alone changes, such as a pod's readiness.
    const hasControl = await baseline.control(second.compared ?? first.compared)
    if (hasControl) await this.#learnRandomValues(first, second)
    const [symptoms, repeated] = [baseline.symptoms(first), baseline.symptoms(second)]
    if (symptoms.length === 0) return first.isComplete && repeated.length === 0 ? outcomeByEffects(first) : undefined
    const doubt = first.doubt ?? second.doubt
    if (doubt || !hasControl || !this.#hasActed(second) || !repeated.some((symptom) => symptoms.includes(symptom)))
      return { outcome: 'unconfirmed', symptoms, notes: doubt ? [doubt] : [] }
    return { outcome: 'failed', symptoms, evidence: baseline.evidence(second) }
  }

  /**
   * A few runs often agree on the order of a Go map, or on which of several pods is deleted. So such a value is a symptom only if the
   * fault changes it in several more runs, while it stays the same in as many runs without faults.
   */
  async #learnRandomValues(first: Run, second: Run): Promise<void> {
    const baseline = this.#baseline
    // Any other symptom that both runs share is a finding already.
    if (baseline.symptoms(first).some((symptom) => !mayBeRandom(symptom) && baseline.symptoms(second).includes(symptom))) return
    const suspects = (): string[] => baseline.symptoms(first).filter(mayBeRandom)
    for (let round = 0; round < randomRounds && suspects().length > 0; round++) {
      const again = baseline.symptoms(round === 0 ? second : await this.#attempt(1, true))
      baseline.addVarying(suspects().filter((symptom) => !again.includes(symptom)))
      if (round > 0 && suspects().length > 0) await baseline.learnAgain()
    }
  }

  /** A chaos plan counts as having acted only at its end, which a failed run may not reach. */
  #hasActed(run: Run): boolean {
    return run.faultOffset !== undefined || (!('point' in this.#plan) && this.#baseline.failures(run).length > 0)
  }

  #attempt(factor: number, isPatient: boolean): Promise<Run> {
    return attempt(this.#baseline, this.#plan, { factor, isPatient, watchMs: this.#watchMs })
  }
}
