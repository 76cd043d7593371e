/** Tests one plan against a baseline, and confirms what fails. */

import { decide } from '../../base/obligations.js'
import { formatDuration } from '../../chaos/plan/duration.js'
import { effectName } from '../faults/catalog.js'
import { orderKey } from '../fields.js'
import type { Run } from '../run.js'
import type { Effect, Evidence, PointKind, PointResult } from '../types.js'
import { type FaultPlan, titleOf } from './plans.js'
import { repairTimeoutOf } from './repair-timer.js'
import type { AttemptOptions, Runner } from './runner.js'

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
  /** In a point that passed in a short run. */
  readonly isShort?: boolean
  /** In an unconfirmed point: another point is confirming the same symptoms. */
  readonly isWaiting?: boolean
  readonly notes?: readonly string[]
}

export interface TestContext {
  /** The faults that have had a point. Shared by all jobs. */
  readonly begun: Set<PointKind>
  isKnown(symptoms: readonly string[]): boolean
  /** See Suspects.claim(). */
  claim(symptoms: readonly string[]): boolean
  onConfirming(): void
  budgetLeftMs(): number
}

/** A run without symptoms passes only if its faults had an effect. A random run needs one, as a fault can remove another's place. */
export function outcomeByEffects({ effects, testbed, workload }: Run): Tested {
  const optional = testbed.settings.random !== undefined
  const obligations = effects.map(({ fault, measured }) => ({ measured, unmet: `no ${effectName(fault)}`, optional }))
  const { outcome, reasons } = decide([], obligations)
  return outcome === 'passed' ? { outcome, effects, isShort: workload.isShortened } : { outcome: 'not-reached', symptoms: reasons }
}

export class Tester {
  readonly #runner: Runner
  readonly #plan: FaultPlan
  readonly #context: TestContext
  readonly #watchMs: number
  readonly #notes: string[] = []
  /** Whether the latest wrong state was given the whole repair timeout. */
  #hasAwaitedRepair = false

  constructor(runner: Runner, plan: FaultPlan, context: TestContext) {
    const { fault } = titleOf(plan)
    this.#runner = runner
    this.#plan = plan
    this.#context = context
    // Slow crash loops and late damage seldom depend on the point, so only the first point of each fault waits for them.
    this.#watchMs = context.begun.has(fault) ? 0 : runner.testbed.settings.recoveryMs
    context.begun.add(fault)
  }

  async test(): Promise<Tested> {
    return { ...(await this.#test()), notes: this.#notes }
  }

  /** Tries again, in whole runs, if the fault did not act, or if the run stopped early at a difference that turned out to be harmless. */
  async #test(): Promise<Tested> {
    let tested: Tested = { outcome: 'not-reached' }
    let idleRuns = 0
    for (let round = 0; round < attemptsMax; round++) {
      const first = await this.#firstRun(round)
      const symptoms = this.#runner.baseline.symptoms(first)
      if (!this.#hasActed(first)) {
        if (symptoms.length === 0) continue
        if (tested.outcome === 'not-reached') tested = { outcome: 'not-reached', symptoms }
        if (!first.doubt) await this.#learnFromEarlyFailure(first)
        continue
      }
      const result = symptoms.length === 0 ? outcomeByEffects(first) : (this.#join(first, symptoms) ?? (await this.#confirm(first)))
      if (!result) tested = { outcome: 'unconfirmed', symptoms }
      else if (result.outcome !== 'not-reached' || result.isIdle === false) return result
      else tested = { ...result, isIdle: ++idleRuns === attemptsMax }
    }
    return tested
  }

  /** A run went wrong before its fault. Either something varies without faults, or the start from a checkpoint is the cause. */
  async #learnFromEarlyFailure(run: Run): Promise<void> {
    const { start, changes, compared } = run
    if (!start || changes.length >= start.change) return void (await this.#runner.learnAgain(compared))
    await this.#runner.control(compared)
    if (this.#runner.baseline.symptoms(run).length > 0) this.#distrust(start.change)
  }

  #firstRun(round: number): Promise<Run> {
    const watchMs = this.#watchMs
    const isNew = (symptoms: readonly string[]): boolean => {
      this.#hasAwaitedRepair = !this.#context.isKnown(symptoms) && this.#context.claim(symptoms)
      return this.#hasAwaitedRepair
    }
    const triesRestart = (): boolean => this.#hasAwaitedRepair && this.#runner.baseline.timer.slowTimeoutMs > 0
    this.#hasAwaitedRepair = false
    return this.#runner.attempt(this.#plan, {
      mayBeShort: round === 0 && watchMs === 0,
      isPatient: round > 0,
      watchMs,
      isNew,
      triesRestart,
    })
  }

  /** Undefined unless another point has confirmed these symptoms, or is doing so. */
  #join(run: Run, symptoms: readonly string[]): Tested | undefined {
    if (run.doubt) return undefined
    if (this.#context.isKnown(symptoms)) return { outcome: 'failed', symptoms }
    return this.#context.claim(symptoms) ? undefined : { outcome: 'unconfirmed', symptoms, isWaiting: true }
  }

  /** Repeats the failure in a whole run. Undefined if the symptoms are explained, but the point still has to be run to its end. */
  async #confirm(first: Run): Promise<Tested | undefined> {
    const { baseline } = this.#runner
    this.#context.onConfirming()
    const repairTimeoutMs = this.#furtherWaitMs(first)
    const second = await this.#repeat(repairTimeoutMs > 0 ? { isNew: () => true, repairTimeoutMs } : {})
    const hasSecondPassed = (): boolean => second.workload.isComplete && baseline.symptoms(second).length === 0
    if (repairTimeoutMs > 0 && second.checker.lateRepairMs !== undefined && hasSecondPassed()) return outcomeByEffects(second)
    const hasControl = await this.#control(first, second)
    const symptoms = baseline.symptoms(first)
    if (symptoms.length === 0) return hasSecondPassed() ? outcomeByEffects(second) : undefined
    const doubt = first.doubt ?? second.doubt
    if (doubt) this.#notes.push(doubt)
    if (doubt || !hasControl) return { outcome: 'unconfirmed', symptoms }
    if (this.#isRepeated(first, second)) {
      const tested = this.#outcomeOfRepeated(second)
      return tested.outcome === 'failed' && first.isRepairedByRestart ? this.#afterSlowWait(tested, repairTimeoutMs) : tested
    }
    if (!first.start || !this.#isRepeated(first, await this.#repeat({ mayBeShort: true }))) return { outcome: 'unconfirmed', symptoms }
    this.#distrust(first.start.change)
    return undefined
  }

  /** How long the confirming run waits for a repair. 0 if the first run has waited long enough. */
  #furtherWaitMs(first: Run): number {
    const { baseline, testbed } = this.#runner
    const usualMs = repairTimeoutOf(testbed.settings)
    if (!first.isRepairedByRestart) return this.#hasAwaitedRepair ? 0 : usualMs
    const slowMs = Math.min(baseline.timer.slowTimeoutMs, this.#context.budgetLeftMs())
    return slowMs > usualMs ? slowMs : 0
  }

  /** A failure that a restart repairs is no finding if the budget ended the wait before a timer that the operator is known to have. */
  #afterSlowWait(failure: Tested, furtherWaitMs: number): Tested {
    const { timer } = this.#runner.baseline
    const waitedMs = Math.floor(Math.max(furtherWaitMs, repairTimeoutOf(this.#runner.testbed.settings)))
    if (waitedMs >= timer.slowTimeoutMs) return failure
    const note = `The budget cut short the wait for a slow timer, to ${formatDuration(waitedMs)}, at this point, which a restart repairs: ${titleOf(this.#plan).description}.`
    if (timer.mayOutlast(waitedMs)) {
      this.#notes.push(`${note} The operator's timer can take longer, so the point is unconfirmed. Raise --budget.`)
      return { outcome: 'unconfirmed', symptoms: failure.symptoms ?? [] }
    }
    this.#notes.push(note)
    timer.observeCutWait(waitedMs)
    return failure
  }

  #outcomeOfRepeated(run: Run): Tested {
    const { baseline, testbed } = this.#runner
    const error = baseline.blockedRepair(run)
    if (!error) return { outcome: 'failed', symptoms: baseline.symptoms(run), evidence: baseline.evidence(run) }
    const reason = `the repair may need real pods, because the operator logged: ${testbed.observer.secrets.mask(error).slice(0, 400)}`
    return { outcome: 'not-reached', symptoms: [reason, ...baseline.symptoms(run)], isIdle: false }
  }

  /** A run with a fault takes longer. An equally long run without one rules out what time alone changes. False if that run failed. */
  async #control(first: Run, second: Run): Promise<boolean> {
    const runner = this.#runner
    const shorter = (first.compared?.afterMs ?? 0) < (second.compared?.afterMs ?? 0) ? first : second
    if (this.#isRepeated(first, second) && !(await runner.control(shorter.compared))) return false
    const isOnlyInFirst = !this.#isRepeated(first, second) && runner.baseline.symptoms(first).length > 0
    if (isOnlyInFirst && !(await runner.control(first.compared))) return false
    await this.#learnRandomValues(first, second)
    return true
  }

  #isRepeated(first: Run, other: Run): boolean {
    const symptoms = this.#runner.baseline.symptoms(first)
    return this.#hasActed(other) && this.#runner.baseline.symptoms(other).some((symptom) => symptoms.includes(symptom))
  }

  #distrust(change: number): void {
    this.#runner.baseline.unusableCheckpoints.add(change)
    this.#notes.push(`The operator acted differently when it was started just before change ${change}, so later runs started earlier.`)
  }

  /**
   * A few runs often agree on the order of a Go map, or on which of several pods is deleted. So such a value is a symptom only if the
   * fault changes it in several more runs, while it stays the same in as many runs without faults.
   */
  async #learnRandomValues(first: Run, second: Run): Promise<void> {
    const { baseline } = this.#runner
    // Any other symptom that both runs share is a finding already.
    if (baseline.symptoms(first).some((symptom) => !mayBeRandom(symptom) && baseline.symptoms(second).includes(symptom))) return
    const suspects = (): string[] => baseline.symptoms(first).filter(mayBeRandom)
    for (let round = 0; round < randomRounds && suspects().length > 0; round++) {
      const again = baseline.symptoms(round === 0 ? second : await this.#repeat())
      baseline.addVarying(suspects().filter((symptom) => !again.includes(symptom)))
      if (round > 0 && suspects().length > 0) await this.#runner.learnAgain()
    }
  }

  /** A chaos plan counts as having acted only at its end, which a failed run may not reach. */
  #hasActed(run: Run): boolean {
    return run.faultOffset !== undefined || (!('point' in this.#plan) && this.#runner.baseline.failures(run).length > 0)
  }

  /** A race in an earlier change can keep a run from reaching its fault. */
  async #repeat(options: AttemptOptions = {}): Promise<Run> {
    for (let attempt = 1; ; attempt++) {
      const run = await this.#runner.attempt(this.#plan, { isPatient: true, watchMs: this.#watchMs, ...options })
      if (this.#hasActed(run) || attempt === attemptsMax) return run
    }
  }
}
