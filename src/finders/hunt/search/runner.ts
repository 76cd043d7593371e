/** Makes runs on one cluster, against a baseline that all clusters share. */

import { codeOf, messageOf } from '../../../base/errors.js'
import type { ActorCrash } from '../../../cluster/threads/handle/crashes.js'
import { Hidden } from '../../../faults/verdicts/hidden.js'
import { RunCheckpoints } from '../checkpoints.js'
import { Run } from '../run.js'
import { operatorError, symptomCodes } from '../run-errors.js'
import type { Moment, RunOptions } from '../run-options.js'
import { isAmong, matter, rootsOf, type Symptom, symptomsOf } from '../symptoms.js'
import type { Testbed } from '../testbed.js'
import { type Step, stepsThrough } from '../workload.js'
import type { Baseline } from './baseline.js'
import type { FaultPlan } from './plans.js'
import { repairTimeoutOf } from './repair-timer.js'
import { allowsEarlyEnd, allowsShortRuns, needsWholeRun } from './short-runs.js'
import { withChangesAsOne } from './unseen-changes.js'

const attemptsMax = 3
/** With the first runs, this many short ones seldom agree on a random choice. */
const controlsEnough = 3

export interface AttemptOptions {
  /** Makes a short run, if the hunt and the plan allow one. */
  readonly mayBeShort?: boolean
  /** Waits longer for the request at which the fault is due. */
  readonly isPatient?: boolean
  readonly watchMs?: number
  /** Whether these symptoms get the whole repair timeout, instead of the operator's known period. */
  isNew?(symptoms: readonly Symptom[], run: Run): boolean
  /** Replaces that of the settings. */
  readonly repairTimeoutMs?: number
  /** See RunOptions. */
  triesRestart?(isUnretried: boolean): boolean
  /** Called when a wrong state has outlasted the operator's known period, and the wait for a repair goes on. */
  onOverdue?(symptoms: readonly Symptom[], run: Run): void
}

/** Whether the operator or the workload, and not hunt, made a run without faults fail. */
export const isReferenceFailure = (error: unknown): boolean => [...symptomCodes, 'NoWrites', 'CheckFailed'].includes(codeOf(error) ?? '')

/** Returns a function that describes a crash of one of Troupe's own actors since this call, if there was one. */
export function watchOwnCrashes({ cluster }: Testbed): () => string | undefined {
  const latest = (): ActorCrash | undefined => cluster.crashes().findLast(({ type }) => type !== 'status-refused')
  const before = latest()?.at
  return () => (latest()?.at === before ? undefined : `The cluster's own actor "${latest()?.actor}" crashed`)
}

export class Runner {
  readonly testbed: Testbed
  readonly baseline: Baseline
  /** Its latest run for the baseline, which may still be going on. */
  reference: Run | undefined
  readonly #checkpoints: RunCheckpoints | undefined

  /** `longer` has the same cluster, and a workload that begins with this one. */
  constructor(testbed: Testbed, baseline: Baseline, longer?: Runner) {
    this.testbed = testbed
    this.baseline = baseline
    this.#checkpoints = longer
      ? longer.#checkpoints
      : allowsShortRuns(testbed)
        ? new RunCheckpoints(baseline.unusableCheckpoints)
        : undefined
  }

  /** A run without faults, which the caller may add to the baseline. */
  async record(lingerUntil?: Moment): Promise<Run> {
    const run = await this.#executeReference(lingerUntil)
    const writes = [...run.writes, ...run.calls.filter(({ isWrite }) => isWrite)]
    if (writes.some(({ change }) => change > 0 || run.changes.length === 0)) return run
    throw operatorError(
      this.testbed,
      'NoWrites',
      'The operator changed no object in response to the workload. Check its namespace and permissions, or add a wait step if it is slow.',
    )
  }

  async #executeReference(lingerUntil: Moment | undefined): Promise<Run> {
    const options = { settleMs: this.baseline.settleMs, lingerUntil, checkpoints: lingerUntil ? undefined : this.#checkpoints }
    for (let attempt = 1; ; attempt++) {
      const ownCrash = watchOwnCrashes(this.testbed)
      this.reference = new Run(this.testbed, options)
      try {
        const run = await this.reference.execute()
        const crash = ownCrash()
        if (crash && attempt < attemptsMax) continue
        if (crash) this.baseline.broken.set('crash', `${crash} in ${attemptsMax} runs without faults.`)
        return run
      } catch (error) {
        if ((codeOf(error) !== 'ResetFailed' && !ownCrash()) || attempt === attemptsMax) throw error
      }
    }
  }

  /** False if the run failed. That must not end the hunt, which may have findings by now. */
  async learnAgain(lingerUntil?: Moment): Promise<boolean> {
    try {
      this.baseline.add(await this.record(lingerUntil), lingerUntil)
      return true
    } catch (error) {
      if (!isReferenceFailure(error)) throw error
      this.baseline.broken.set('control', `A later run without faults failed: ${messageOf(error)}`)
      return false
    }
  }

  /** Makes sure that a reference has stayed at this stage for as long. False if that run failed. */
  async control(moment: Moment | undefined): Promise<boolean> {
    if (!moment || this.baseline.hasLingered(moment)) return this.baseline.hasEnoughReferences || this.learnAgain()
    // With some slack, the next finding of this stage seldom needs a long run.
    return this.learnAgain({ ...moment, afterMs: 1.25 * moment.afterMs })
  }

  /** Whether a run without faults, from the same checkpoint and as long as this one, lacks its root symptoms. False if none can be made. */
  async isRightWithoutFault(run: Run, moment: Moment | undefined): Promise<boolean> {
    const { workload } = this.testbed
    if (!this.#checkpoints || !moment?.stage || !('steps' in workload)) return false
    const { stage } = moment
    const start = run.start ?? this.#checkpoints.before(stage)
    const alike = this.baseline.controls.filter((one) => one.stage === stage && one.start === start?.change)
    if (alike.length >= controlsEnough && alike.some(({ afterMs }) => afterMs >= moment.afterMs)) return true
    const shown = await this.#symptomsAfter(stepsThrough(workload.steps, stage), stage, { start, lingerUntil: moment })
    if (!shown || rootsOf(this.baseline.symptoms(run)).some((symptom) => isAmong(symptom, shown))) return false
    if (!matter(shown, this.testbed.settings.failOn)) this.baseline.controls.push({ stage, afterMs: moment.afterMs, start: start?.change })
    return true
  }

  /** Whether a run without faults has all of this run's symptoms when the changes that the operator did not see are made as one. */
  async isReachedWithoutFault(run: Run): Promise<boolean> {
    const { workload } = this.testbed
    const first = run.compared?.state.detour?.skip?.change
    if (!first || !('steps' in workload)) return false
    const steps = withChangesAsOne(run, workload.steps, first)
    const shown = await this.#symptomsAfter(steps, run.changes.length, { start: this.#checkpoints?.before(first) })
    return shown !== undefined && this.baseline.symptoms(run).every((symptom) => symptom.harm === 'no-effect' || isAmong(symptom, shown))
  }

  /** Runs the steps without faults, and compares their end with a stage of the baseline. Undefined if they failed. */
  async #symptomsAfter(
    steps: readonly Step[],
    stage: number,
    options: Pick<RunOptions, 'start' | 'lingerUntil'>,
  ): Promise<Symptom[] | undefined> {
    const testbed = { ...this.testbed, workload: { ...this.testbed.workload, steps } }
    const run = await new Run(testbed, { ...options, settleMs: this.baseline.settleMs, isTolerant: true }).execute()
    const state = run.states[stage]
    if (!state || this.baseline.failures(run).length > 0) return undefined
    const { oracle } = this.baseline
    return symptomsOf([...oracle.compare(stage, state), ...oracle.skippedActions(stage, state, new Hidden())])
  }

  /** A run with the plan's faults. */
  async attempt(plan: FaultPlan, options: AttemptOptions): Promise<Run> {
    const { references, oracle, timer, settleMs } = this.baseline
    const { settings, operator } = this.testbed
    const { mayBeShort, isPatient, watchMs = 0, isNew, repairTimeoutMs = repairTimeoutOf(settings), triesRestart = () => false } = options
    const { recoveryMs } = settings
    const checkpoints = this.#checkpoints
    const isShort = Boolean(mayBeShort && (checkpoints || allowsEarlyEnd(this.testbed)) && !needsWholeRun(plan, references))
    for (const { testbed } of references) if (testbed) operator.learnFrom(testbed.operator)
    const test = {
      plan,
      oracle,
      references,
      recoveryMs,
      repairTimeoutMs,
      triesRestart,
      onUnrepaired: (symptoms: readonly Symptom[], waitedMs: number): unknown =>
        waitedMs >= timer.waitMs && options.onOverdue?.(symptoms, run),
      watchMs,
      isShort,
      harmless: this.baseline.harmless,
      pauseMsIn: (change?: number) => this.baseline.pauseMsIn(change),
      stepMs: Math.max(...references.map(({ workload }) => workload.longestStepMs)),
      dueMs: settleMs + (isPatient ? recoveryMs : 0),
      settleMsAt: (stage: number) => this.baseline.settleMsAt(stage),
      repairMs: (symptoms: readonly Symptom[]): number => (isNew?.(symptoms, run) ? repairTimeoutMs : timer.waitMs),
    }
    const start = isShort && 'point' in plan ? checkpoints?.before(plan.point.change) : undefined
    const run: Run = new Run(this.testbed, { settleMs, test, checkpoints, start })
    await run.execute()
    timer.observe(run.checker.lateRepairMs)
    return run
  }
}
