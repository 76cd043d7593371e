/** Makes runs on one cluster, against a baseline that all clusters share. */
import { codeOf, messageOf } from '../../base/errors.js'
import { RunCheckpoints } from '../checkpoints.js'
import { Run } from '../run.js'
import { operatorError, symptomCodes } from '../run-errors.js'
import type { Moment } from '../run-options.js'
import type { Testbed } from '../testbed.js'
import type { Baseline } from './baseline.js'
import type { FaultPlan } from './plans.js'
import { repairTimeoutOf } from './repair-timer.js'
import { allowsShortRuns, needsWholeRun } from './short-runs.js'

const resetAttemptsMax = 3

export interface AttemptOptions {
  /** Makes a short run, if the hunt and the plan allow one. */
  readonly mayBeShort?: boolean
  /** Waits longer for the request at which the fault is due. */
  readonly isPatient?: boolean
  readonly watchMs?: number
  /** Whether these symptoms get the whole repair timeout, instead of the operator's known period. */
  isNew?(symptoms: readonly string[]): boolean
  /** Replaces that of the settings. */
  readonly repairTimeoutMs?: number
  /** See RunOptions. */
  triesRestart?(): boolean
}

/** Whether the operator or the workload, and not hunt, made a run without faults fail. */
export const isReferenceFailure = (error: unknown): boolean => [...symptomCodes, 'NoWrites', 'CheckFailed'].includes(codeOf(error) ?? '')

export class Runner {
  readonly testbed: Testbed
  readonly baseline: Baseline
  readonly #checkpoints: RunCheckpoints | undefined

  constructor(testbed: Testbed, baseline: Baseline) {
    this.testbed = testbed
    this.baseline = baseline
    this.#checkpoints = allowsShortRuns(testbed) ? new RunCheckpoints(baseline.unusableCheckpoints) : undefined
  }

  /** A run without faults, which the caller may add to the baseline. */
  async record(lingerUntil?: Moment): Promise<Run> {
    const run = await this.#executeReference(lingerUntil)
    if (run.writes.some(({ change }) => change > 0 || run.changes.length === 0)) return run
    throw operatorError(
      this.testbed,
      'NoWrites',
      'The operator changed no object in response to the workload. Check its namespace and permissions, or add a wait step if it is slow.',
    )
  }

  async #executeReference(lingerUntil: Moment | undefined): Promise<Run> {
    const options = { settleMs: this.baseline.settleMs, lingerUntil, checkpoints: lingerUntil ? undefined : this.#checkpoints }
    for (let attempt = 1; ; attempt++)
      try {
        return await new Run(this.testbed, options).execute()
      } catch (error) {
        if (codeOf(error) !== 'ResetFailed' || attempt === resetAttemptsMax) throw error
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

  /** A run with the plan's faults. */
  async attempt(plan: FaultPlan, options: AttemptOptions): Promise<Run> {
    const { references, oracle, timer, settleMs } = this.baseline
    const { settings, operator } = this.testbed
    const { mayBeShort, isPatient, watchMs = 0, isNew, repairTimeoutMs = repairTimeoutOf(settings), triesRestart = () => false } = options
    const { recoveryMs } = settings
    const checkpoints = this.#checkpoints
    const isShort = Boolean(mayBeShort && checkpoints && !needsWholeRun(plan, references))
    for (const { testbed } of references) operator.learnFrom(testbed.operator)
    const test = {
      plan,
      oracle,
      references,
      recoveryMs,
      repairTimeoutMs,
      triesRestart,
      watchMs,
      isShort,
      start: isShort && 'point' in plan ? checkpoints?.before(plan.point.change) : undefined,
      stepMs: Math.max(...references.map(({ workload }) => workload.longestStepMs)),
      dueMs: settleMs + (isPatient ? recoveryMs : 0),
      settleMsAt: (stage: number) => this.baseline.settleMsAt(stage),
      repairMs: (symptoms: readonly string[]) => (isNew?.(symptoms) ? repairTimeoutMs : timer.waitMs),
    }
    const run = await new Run(this.testbed, { settleMs, test, checkpoints }).execute()
    timer.observe(run.checker.lateRepairMs)
    return run
  }
}
