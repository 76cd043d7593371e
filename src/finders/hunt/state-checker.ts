/** Waits until a run is at rest, gives the operator time to repair what is wrong, and compares the state with the oracle's. */

import { sleep } from '../../base/clock.js'
import type { Hidden } from '../../faults/verdicts/hidden.js'
import { isOfCheck } from './check-output.js'
import { connectionErrorsOf, unansweredOf } from './connection-errors.js'
import { type Judgement, judge } from './judgement.js'
import type { State } from './oracle.js'
import { type OutsideState, readOutsideState } from './outside-state.js'
import { outlastPauses } from './pauses.js'
import type { Recording } from './recording.js'
import type { RunLog } from './run-log.js'
import type { Moment, RunOptions } from './run-options.js'
import { objectWithoutAddress } from './service/address.js'
import { isAmong, isRepairable, keyOf, matter, type Symptom } from './symptoms.js'
import { type Testbed, untilContainersRest, untilIdle, untilPodsRest } from './testbed.js'
import type { Difference, Failure, Point } from './types.js'

interface CheckedRun extends Recording, Pick<RunLog, 'faultOffset' | 'state'> {
  readonly signal: AbortSignal
  readonly settleMs: number
  /** Those of the earlier stages. */
  readonly states: readonly State[]
  readonly points: readonly Point[]
  /** No repair undoes these. */
  readonly failures: readonly Failure[]
  pauseMsIn(change?: number): number
  isFaultActive(): boolean
  needsCheckpoint(): boolean
}

/** The operator's pass may go on after its last write. A change that came during it would be a fault of its own. */
const passEndMs = 100
/** The check command can take a second of CPU time, so a wait for a timer pauses between its runs for this share of the time so far. */
const checkBackoff = 0.2

export class StateChecker {
  /** The last state that was compared. */
  compared: (Moment & { readonly state: State }) | undefined
  /** By stage, the longest pause between changes to objects. */
  readonly pausesMs = new Map<number, number>()
  /** Set if a wrong state was repaired only this long after the recovery time. */
  lateRepairMs: number | undefined
  /** No state is checked until these are done. */
  readonly holds = new Set<Promise<unknown>>()
  /** The keys of the differences without effect since the fault. */
  readonly harmless = new Set<string>()
  outside: OutsideState | undefined
  /** Why a wait for the operator's work was given up. A right state then shows nothing. */
  unfinished: string | undefined
  isWrong = false
  /** When the latest change began. */
  changedAt = 0
  /** While it is set, even a right state must last for the settle time. */
  isRecovering = false
  /** How long the operator lived before it last exited, until its successor has outlived that. */
  lifeToBeatMs: number | undefined
  readonly #run: CheckedRun
  readonly #testbed: Testbed
  readonly #options: RunOptions

  constructor(run: CheckedRun, testbed: Testbed, options: RunOptions) {
    this.#run = run
    this.#testbed = testbed
    this.#options = options
  }

  /** True if the state was compared, and is right. */
  async check(signal: AbortSignal): Promise<boolean> {
    const wasActive = this.#run.isFaultActive()
    await this.#untilRest(wasActive, signal)
    if (wasActive) return false
    const restedAt = this.#testbed.clock.monotonic()
    await this.#outlastPauses(signal)
    if (await this.#awaitRepair(restedAt, signal)) await this.#untilRest(false, signal)
    this.isRecovering = false
    this.recordDifferences()
    return !this.isWrong
  }

  async #untilRest(wasActive: boolean, signal: AbortSignal): Promise<void> {
    const stage = this.#run.states.length
    const deadline = this.#testbed.clock.monotonic() + this.#testbed.settings.timeoutMs
    this.outside = undefined
    do this.pausesMs.set(stage, Math.max(this.pausesMs.get(stage) ?? 0, await this.untilIdle(() => this.#idleMsNeeded(), signal)))
    while (
      (await this.#outliveLastExit()) ||
      (await untilPodsRest(this.#testbed, deadline, signal)) ||
      (!wasActive && (await untilContainersRest(this.#testbed, deadline, signal)))
    )
    if (!wasActive) await this.#readOutside(signal)
  }

  /** A paused pass may still complete a wrong state, or damage a right one after a fault. */
  async #outlastPauses(signal: AbortSignal): Promise<void> {
    const run = this.#run
    const mayChange = (): boolean => {
      const differences = this.compare()
      return differences.length > 0 ? differences.some(isRepairable) : this.isRecovering && run.faultOffset !== undefined
    }
    if (this.#options.test && !mayChange()) return
    const work = { pauseMs: run.pauseMsIn(run.changes.length), idleMs: run.settleMs, untilIdle: () => this.#untilRest(false, signal) }
    this.unfinished ??= await outlastPauses(this.#testbed, run, work, signal)
  }

  /** Waits for a timer of the operator, which need not be idle meanwhile. True if anything changed. */
  async #awaitRepair(began: number, signal: AbortSignal): Promise<boolean> {
    const { clock, observer, settings } = this.#testbed
    if (this.#run.failures.length > 0) return false
    if (this.#run.faultOffset === undefined || !this.#isRepairable()) return false
    const symptoms = this.symptoms()
    const lastChange = observer.lastChange
    const deadline = began + (this.#options.test?.repairMs(symptoms) ?? 0)
    for (let seen = lastChange; clock.monotonic() < deadline; seen = observer.lastChange) {
      const waitedMs = clock.monotonic() - began
      this.#options.test?.onUnrepaired(symptoms, waitedMs)
      const checkAfterMs = settings.check ? Math.min(checkBackoff * waitedMs, deadline - clock.monotonic()) : 0
      await sleep(clock, Math.max(settings.settleMs, checkAfterMs), signal)
      if (settings.check) this.outside = await readOutsideState(this.#testbed, settings.check, signal)
      else if (seen === observer.lastChange) continue
      if (this.#showsAny(symptoms)) continue
      this.noteLateRepair(began)
      return true
    }
    return lastChange !== observer.lastChange
  }

  /** A new process reconciles everything, so a timer is unlikely to repair what it does not. `compared` stays as it is. */
  async isRepairedByRestart(signal: AbortSignal): Promise<boolean> {
    if (!this.#isRepairable() || this.#run.isFaultActive()) return false
    const symptoms = this.symptoms()
    await this.#testbed.operator.crash('killed to see whether a restart repairs the state')
    await this.#untilRest(false, signal)
    await this.#outlastPauses(signal)
    return !this.#showsAny(symptoms)
  }

  /** Whether the state is wrong, but later writes could make it right. */
  #isRepairable(): boolean {
    const symptoms = this.symptoms()
    return symptoms.length > 0 && symptoms.every((one) => one.harm === 'no-effect' || isRepairable(one))
  }

  #showsAny(symptoms: readonly Symptom[]): boolean {
    return this.symptoms().some((symptom) => isAmong(symptom, symptoms) && matter([symptom], this.#testbed.settings.failOn))
  }

  noteLateRepair(overdueAt: number): void {
    this.lateRepairMs = Math.max(this.lateRepairMs ?? 0, this.#testbed.clock.monotonic() - overdueAt)
    this.isRecovering = true
  }

  /** Work outside the API cannot be observed, so a wrong result is read again until the recovery time is over. */
  async #readOutside(signal: AbortSignal): Promise<void> {
    const { check } = this.#testbed.settings
    const { test, settleMs } = this.#options
    for (let waitedMs = 0; check; waitedMs += settleMs) {
      this.outside = await readOutsideState(this.#testbed, check, signal)
      if (!test || waitedMs >= test.recoveryMs + settleMs || !this.compare().some(isOfCheck)) return
      await this.untilIdle(() => settleMs, signal)
    }
  }

  /** The wait begins again after each fault that holds the run. */
  async untilIdle(neededMs: () => number, signal: AbortSignal): Promise<number> {
    for (;;) {
      while (this.holds.size > 0) await sleep(this.#testbed.clock, 5, signal)
      const pauseMs = await untilIdle(this.#testbed, neededMs, signal, () => this.holds.size > 0)
      if (this.holds.size === 0) return pauseMs
    }
  }

  /** False if the operator has not exited since the last call. It need not be idle meanwhile, as it may write a heartbeat. */
  async #outliveLastExit(): Promise<boolean> {
    const lifeMs = this.lifeToBeatMs
    if (lifeMs === undefined) return false
    this.lifeToBeatMs = undefined
    await sleep(this.#testbed.clock, this.#options.settleMs + 1.5 * lifeMs, this.#run.signal)
    return true
  }

  /**
   * How long the operator must be idle before the run moves on. Points are cheap because most stages reach the last row. The first row
   * that applies decides:
   *
   *   the run has no state to expect                         the settle time
   *   a fault is active, so nothing will be compared         half of the configured settle time
   *   the state is wrong, and a write could repair it        the settle time and the recovery time
   *   the state is wrong for good                            the settle time
   *   a fault still waits for its request in this change     the time in which that request is due
   *   a fault has just acted, or a checkpoint is needed      the settle time
   *   a fault may still come in this change or the next      the settle time
   *   otherwise                                              passEndMs
   */
  #idleMsNeeded(): number {
    const { test } = this.#options
    const { settleMs } = this.#run
    if (!test) return settleMs
    if (this.#run.isFaultActive()) return this.#testbed.settings.settleMs / 2
    const differences = this.compare()
    if (differences.length > 0) return settleMs + (differences.some(isRepairable) ? test.recoveryMs : 0)
    const points = this.#run.points.filter(({ change }) => change === this.#run.changes.length)
    if (this.#run.faultOffset === undefined && points.some((point) => 'request' in point)) return test.dueMs
    // A fault begins at rest, so that a whole run and one from a checkpoint are alike.
    const isNear = points.length > 0 || this.#run.points.some(({ change }) => change === this.#run.changes.length + 1)
    const isPending = this.#run.points.length > 1 || this.#run.faultOffset === undefined
    return this.isRecovering || this.#run.needsCheckpoint() || (isNear && isPending) ? settleMs : passEndMs
  }

  recordDifferences(): void {
    const { hidden } = this.#testbed
    this.compared = { stage: this.#run.states.length, afterMs: this.#testbed.clock.monotonic() - this.changedAt, state: this.state(hidden) }
    const { symptoms } = this.#judge(this.compared.state, hidden)
    this.isWrong = matter(symptoms, this.#testbed.settings.failOn)
    if (!this.isWrong && this.#run.faultOffset !== undefined) for (const symptom of symptoms) this.harmless.add(keyOf(symptom))
  }

  /** Empty if no difference has an effect. */
  compare(): Difference[] {
    const { differences, symptoms } = this.#judge(this.state())
    return matter(symptoms, this.#testbed.settings.failOn) ? differences : []
  }

  symptoms(): Symptom[] {
    const { symptoms } = this.#judge(this.state())
    return matter(symptoms, this.#testbed.settings.failOn) ? symptoms : []
  }

  #judge(state: State, hidden?: Hidden): Judgement {
    const { test } = this.#options
    if (!test) return { differences: [], symptoms: [] }
    return judge(this.#run, this.#testbed.read, test.oracle, { stage: this.#run.states.length, state }, hidden)
  }

  state(hidden?: Hidden): State {
    const { service } = this.#testbed
    const own = this.#run.state(hidden)
    const state = {
      ...own,
      ...(service && { objects: own.objects.map((object) => objectWithoutAddress(object, service)) }),
      connectionErrors: connectionErrorsOf(this.#testbed),
      unanswered: unansweredOf(this.#testbed),
    }
    return this.outside ? { ...state, objects: [...state.objects, ...this.outside.objects] } : state
  }
}
