/**
 * Tests one plan against a baseline, and confirms what fails. The first row that applies to a run decides:
 *
 *   the fault did not act                                 another run, and at last not-reached
 *   only a rollout that stalls without faults went on     inapplicable: listed as not checked
 *   no symptom, but the operator's work did not end       not-reached
 *   no symptom, but the fault had nothing to act on       another run, and inapplicable if that holds for all
 *   no symptom, or only traces of an unseen change        passed
 *   the symptoms of a finding                             failed
 *   another point is confirming the same symptoms         waits for that point
 *   a timer repairs them in a second run                  passed
 *   the budget ends the wait for that timer               unconfirmed
 *   a run without faults has them too                     another run, with a better baseline
 *   a second run lacks them, or the machine is starved    unconfirmed
 *   the repair needs the application                      not-reached
 *   otherwise                                             failed
 */

import { decide } from '../../../base/obligations.js'
import type { Hidden } from '../../../faults/verdicts/hidden.js'
import { effectName } from '../faults/catalog.js'
import { orderKey } from '../fields.js'
import { kindOf } from '../harm.js'
import type { Run } from '../run.js'
import { isAmong, keyOf, rootsOf, type Symptom } from '../symptoms.js'
import { type FaultPlan, titleOf } from './plans.js'
import { noRetryFailure, repairTimeoutOf } from './repair-timer.js'
import type { AttemptOptions, Runner } from './runner.js'
import { losesMemory } from './short-runs.js'
import type { TestContext, Tested } from './tested.js'
import { areTraces } from './unseen-changes.js'

const attemptsMax = 3
const randomRounds = 5
const namesShown = 3
const stalledRollout = 'pods got an update that stalls without faults, because the operator cannot reach its application (see --stand-ins)'

/** The order of a Go map, or the choice among pods with generated names. */
const mayBeRandom = ({ subject, detail }: Symptom): boolean =>
  detail.endsWith(orderKey) || (kindOf(subject) === 'Pod' && subject.endsWith('*') && /^(metadata|spec)\./.test(detail))

const shorterOf = (first: Run, second: Run): Run => ((first.compared?.afterMs ?? 0) < (second.compared?.afterMs ?? 0) ? first : second)

function harmlessNote(keys: readonly string[], why: string, hidden: Hidden): string {
  for (const key of keys) hidden.add('harmless-difference', key)
  const more = keys.length > namesShown ? `; and ${keys.length - namesShown} more` : ''
  return `Difference without effect (${why}): ${keys.slice(0, namesShown).join('; ')}${more}.`
}

/** A run without symptoms passes only if its faults had an effect. A random run needs one, as a fault can remove another's place. */
export function outcomeByEffects({ effects, testbed, workload, checker }: Run): Tested {
  if (checker.unfinished) return { outcome: 'not-reached', reasons: [checker.unfinished], symptoms: [] }
  const optional = testbed.settings.random !== undefined
  const obligations = effects.map(({ fault, measured }) => ({ measured, unmet: `no ${effectName(fault)}`, optional }))
  const { outcome, reasons } = decide([], obligations)
  const notes = checker.harmless.size > 0 ? [harmlessNote([...checker.harmless], 'the later changes ended right', testbed.hidden)] : []
  return outcome === 'passed' ? { outcome, effects, isShort: workload.isShortened, notes } : { outcome: 'not-reached', reasons }
}

export class Tester {
  readonly #runner: Runner
  readonly #plan: FaultPlan
  readonly #context: TestContext
  readonly #watchMs: number
  readonly #notes: string[] = []
  /** Whether the latest wrong state was given the whole repair timeout. */
  #hasAwaitedRepair = false
  /** The request that the operator did not repeat after its error, although a restart then repaired the state. */
  #unretried: string | undefined
  #suspected: readonly Symptom[] | undefined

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
    const tested = await this.#test()
    return { ...tested, notes: [...this.#notes, ...(tested.notes ?? [])] }
  }

  /**
   * Tries again, at last in a whole run, if the fault did not act, or if the run stopped early at a difference that turned out to be
   * harmless.
   */
  async #test(): Promise<Tested> {
    let tested: Tested = { outcome: 'not-reached' }
    let runsWithoutEffect = 0
    for (let round = 0; round < attemptsMax; round++) {
      const first = await this.#firstRun(round)
      const symptoms = this.#runner.baseline.symptoms(first)
      if (!this.#hasActed(first)) {
        if (symptoms.length === 0) continue
        if (tested.outcome === 'not-reached') tested = { outcome: 'not-reached', symptoms }
        if (!first.doubt) await this.#learnFromEarlyFailure(first)
        continue
      }
      const isOvertaken = first.compared !== undefined && this.#runner.baseline.isOvertaken(symptoms, first.compared)
      if (first.testbed.hidden.hides('stalled-rollout', titleOf(this.#plan).description, isOvertaken))
        return { outcome: 'not-reached', reasons: [stalledRollout], isInapplicable: true }
      const result =
        symptoms.length === 0
          ? outcomeByEffects(first)
          : ((await this.#asTraces(first, symptoms)) ?? this.#join(first, symptoms) ?? (await this.#confirm(first)))
      if (!result) tested = { outcome: 'unconfirmed', symptoms, doubt: 'not-repeated' }
      else if (result.outcome !== 'not-reached' || result.symptoms) return result
      else tested = { ...result, isInapplicable: ++runsWithoutEffect === attemptsMax }
    }
    return tested
  }

  /** A run went wrong before its fault. Either something varies without faults, or the start from a checkpoint is the cause. */
  async #learnFromEarlyFailure(run: Run): Promise<void> {
    const { start, changes, compared } = run
    const { baseline } = this.#runner
    // Another run would seldom show a rare order again, and this one has shown it without a fault.
    const orders = baseline.symptoms(run).filter(({ detail }) => detail.endsWith(orderKey))
    if (orders.length > 0) baseline.addVarying(orders.map(keyOf))
    if (baseline.symptoms(run).length === 0) return
    if (!start || changes.length >= start.change) {
      await this.#runner.learnAgain(compared)
      return
    }
    await this.#runner.control(compared)
    if (baseline.symptoms(run).length > 0) this.#distrust(start.change)
  }

  #firstRun(round: number): Promise<Run> {
    const watchMs = this.#watchMs
    const isNew = (symptoms: readonly Symptom[], run: Run): boolean => {
      const now = { stage: run.states.length, state: run.state() }
      const mayBeHarmless = areTraces(symptoms, run.checker.compare(), run, now.state) || this.#runner.baseline.isOvertaken(symptoms, now)
      this.#hasAwaitedRepair = !mayBeHarmless && !this.#context.isKnown(symptoms) && this.#context.claim(symptoms)
      return this.#hasAwaitedRepair
    }
    const triesRestart = (isUnretried: boolean): boolean =>
      this.#hasAwaitedRepair && (isUnretried || this.#runner.baseline.timer.slowTimeoutMs > 0)
    this.#hasAwaitedRepair = false
    return this.#runner.attempt(this.#plan, {
      mayBeShort: this.#runner.baseline.isLong ? round < attemptsMax - 1 : round === 0 && watchMs === 0,
      isPatient: round > 0,
      watchMs,
      isNew,
      triesRestart,
      onOverdue: (symptoms, run) => this.#hasAwaitedRepair && this.#suspect(symptoms, run),
    })
  }

  #suspect(symptoms: readonly Symptom[], run: Run): void {
    if (symptoms !== this.#suspected) this.#context.onSuspect(symptoms, run.evidenceSoFar())
    this.#suspected = symptoms
  }

  /** Undefined unless the symptoms are harmless traces of a change that the operator did not see. */
  async #asTraces(run: Run, symptoms: readonly Symptom[]): Promise<Tested | undefined> {
    const { baseline, testbed } = this.#runner
    const evidence = baseline.evidence(run)
    if (!run.compared || !areTraces(symptoms, evidence.differences, run, run.compared.state)) return undefined
    if (!(await this.#runner.isReachedWithoutFault(run))) return undefined
    if (testbed.settings.failOn === 'no-effect')
      return { outcome: 'failed', evidence, symptoms: symptoms.map((one) => ({ ...one, harm: 'no-effect' })) }
    this.#notes.push(harmlessNote(symptoms.map(keyOf), 'the same happens without faults if the unseen change is left out', testbed.hidden))
    return { ...outcomeByEffects(run), isShort: true, notes: [] }
  }

  /** Undefined unless another point has confirmed these symptoms, or is doing so. */
  #join(run: Run, symptoms: readonly Symptom[]): Tested | undefined {
    if (run.doubt) return undefined
    if (this.#context.isKnown(symptoms)) return { outcome: 'failed', symptoms }
    if (this.#context.claim(symptoms)) return undefined
    return { outcome: 'unconfirmed', symptoms, evidence: this.#runner.baseline.evidence(run), isWaiting: true }
  }

  /** Repeats the failure. Undefined if the symptoms are explained, but the point still has to be run to its end. */
  async #confirm(first: Run): Promise<Tested | undefined> {
    const { baseline, testbed } = this.#runner
    this.#context.onSuspect(baseline.symptoms(first), baseline.evidence(first))
    this.#context.onConfirming()
    const usualMs = repairTimeoutOf(testbed.settings)
    this.#unretried = first.isRepairedByRestart ? first.unretried : undefined
    const mayHaveSlowTimer = first.isRepairedByRestart && this.#unretried === undefined
    const neededMs = mayHaveSlowTimer ? baseline.timer.slowTimeoutMs : this.#hasAwaitedRepair ? 0 : usualMs
    const repairTimeoutMs = mayHaveSlowTimer ? Math.min(neededMs, this.#context.budgetLeftMs()) : neededMs
    const isCut = repairTimeoutMs < neededMs
    if (isCut && repairTimeoutMs <= usualMs) return this.#cutShort(first)
    const patience = repairTimeoutMs > 0 ? { isNew: () => true, repairTimeoutMs } : {}
    const second = await this.#repeat({ ...patience, mayBeShort: losesMemory(this.#plan) || this.#isSelfEvident(first) })
    if (repairTimeoutMs > 0 && second.checker.lateRepairMs !== undefined && this.#hasPassed(second)) return outcomeByEffects(second)
    if (baseline.symptoms(first).length === 0) return this.#outcomeOfExplained(second)
    if (isCut) return this.#cutShort(first)
    if (await this.#isPlainFailure(first, second)) return this.#outcomeOfRepeated(second)
    return this.#confirmByWholeRuns(first, second.workload.isShortened ? await this.#repeat(patience) : second)
  }

  /** Whether both runs have a symptom that chance cannot explain, and a short run without faults has none of theirs. */
  async #isPlainFailure(first: Run, second: Run): Promise<boolean> {
    if (first.doubt || second.doubt || !this.#isRepeated(first, second) || first.compared?.stage !== second.compared?.stage) return false
    if (this.#isSelfEvident(second)) return true
    if (rootsOf(this.#runner.baseline.symptoms(second)).some(mayBeRandom)) return false
    return this.#runner.isRightWithoutFault(second, shorterOf(first, second).compared)
  }

  /** What one pass does after finalizing is wrong whatever the runs without faults do, and wherever the run began. */
  #isSelfEvident(run: Run): boolean {
    return rootsOf(this.#runner.baseline.symptoms(run)).every(({ detail }) => detail === 'CreatedAfterFinalizing')
  }

  async #confirmByWholeRuns(first: Run, second: Run): Promise<Tested | undefined> {
    const hasControl = await this.#control(first, second)
    const symptoms = this.#runner.baseline.symptoms(first)
    if (symptoms.length === 0) return this.#outcomeOfExplained(second)
    if (first.doubt ?? second.doubt) return { outcome: 'unconfirmed', symptoms, doubt: 'overloaded' }
    if (!hasControl) return { outcome: 'unconfirmed', symptoms, doubt: 'no-control' }
    if (this.#isRepeated(first, second)) return this.#outcomeOfRepeated(second)
    if (!first.start || !this.#isRepeated(first, await this.#repeat({ mayBeShort: true })))
      return { outcome: 'unconfirmed', symptoms, doubt: 'not-repeated' }
    this.#distrust(first.start.change)
    return undefined
  }

  /** The first run's symptoms turned out to occur without faults too, so the second run decides. Undefined unless it ended right. */
  #outcomeOfExplained(second: Run): Tested | undefined {
    return this.#hasPassed(second) ? outcomeByEffects(second) : undefined
  }

  #hasPassed(run: Run): boolean {
    return run.workload.isComplete && this.#runner.baseline.symptoms(run).length === 0
  }

  #cutShort(run: Run): Tested {
    return { outcome: 'unconfirmed', symptoms: this.#runner.baseline.symptoms(run), doubt: 'slow-timer' }
  }

  /** Undefined if another job has learned meanwhile that the symptoms also occur without faults. */
  #outcomeOfRepeated(run: Run): Tested | undefined {
    const { baseline, testbed } = this.#runner
    if (baseline.symptoms(run).length === 0) return undefined
    const error = baseline.blockedRepair(run)
    if (!error) {
      const evidence = baseline.evidence(run)
      // This explains the symptoms. It is not one of them, so it does not change the finding's id.
      const cause = this.#unretried === undefined ? [] : [noRetryFailure(this.#unretried, testbed.settings)]
      return { outcome: 'failed', symptoms: baseline.symptoms(run), evidence: { ...evidence, failures: [...evidence.failures, ...cause] } }
    }
    const reason = `the repair may need real pods, because the operator logged: ${testbed.observer.secrets.mask(error).slice(0, 400)}`
    return { outcome: 'not-reached', reasons: [reason], symptoms: baseline.symptoms(run) }
  }

  /** A run with a fault takes longer. An equally long run without one rules out what time alone changes. False if that run failed. */
  async #control(first: Run, second: Run): Promise<boolean> {
    const runner = this.#runner
    if (this.#isRepeated(first, second) && !(await runner.control(shorterOf(first, second).compared))) return false
    const wentFurther = second.compared?.stage !== shorterOf(first, second).compared?.stage && second.checker.isWrong
    if (wentFurther && !(await runner.control(second.compared))) return false
    const isOnlyInFirst = !this.#isRepeated(first, second) && runner.baseline.symptoms(first).length > 0
    if (isOnlyInFirst && !(await runner.control(first.compared))) return false
    await this.#learnRandomValues(first, second)
    return true
  }

  #isRepeated(first: Run, other: Run): boolean {
    const symptoms = rootsOf(this.#runner.baseline.symptoms(first))
    return this.#hasActed(other) && rootsOf(this.#runner.baseline.symptoms(other)).some((symptom) => isAmong(symptom, symptoms))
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
    if (baseline.symptoms(first).some((symptom) => !mayBeRandom(symptom) && isAmong(symptom, baseline.symptoms(second)))) return
    const suspects = (): Symptom[] => baseline.symptoms(first).filter(mayBeRandom)
    for (let round = 0; round < randomRounds && suspects().length > 0; round++) {
      const again = baseline.symptoms(round === 0 ? second : await this.#repeat())
      baseline.addVarying(
        suspects()
          .filter((symptom) => !isAmong(symptom, again))
          .map(keyOf),
      )
      if (!suspects().some((symptom) => isAmong(symptom, again))) return
      if (round > 0) await this.#runner.learnAgain()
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
