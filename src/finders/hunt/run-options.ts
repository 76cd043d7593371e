/** What a run is to do, with or without a fault. */

import type { Plan } from '../../faults/plan/plan.js'
import type { RunCheckpoint, RunCheckpoints } from './checkpoints.js'
import type { Oracle } from './oracle.js'
import type { Recording } from './recording.js'
import type { Symptom } from './symptoms.js'
import type { HuntPlan } from './types.js'

/** A moment in a run: the number of states checked before it, and the time since the last change. */
export interface Moment {
  readonly stage: number
  readonly afterMs: number
}

export interface RunOptions {
  /** The state of this stage is not taken earlier. */
  readonly lingerUntil?: Moment | undefined
  /** Idle time after which the operator counts as finished. */
  readonly settleMs: number
  /** A run without faults records its failures instead of throwing them, and the operator may exit in it. */
  readonly isTolerant?: boolean
  /** Until its fault acts, the run adds the checkpoints that are lacking. */
  readonly checkpoints?: RunCheckpoints | undefined
  readonly start?: RunCheckpoint | undefined
  /** Absent in a fault-free run. */
  readonly test?: {
    readonly plan: HuntPlan | Plan
    readonly oracle: Oracle
    readonly references: readonly Recording[]
    readonly recoveryMs: number
    /** The most that repairMs() returns. */
    readonly repairTimeoutMs: number
    /** Idle time to wait for the request at which a fault is due. */
    readonly dueMs: number
    /** The longest time that a step took without faults. */
    readonly stepMs: number
    /** How long the run goes on after the workload, before its last check. */
    readonly watchMs: number
    /** The run ends at the first right state after its fault. */
    readonly isShort: boolean
    /** The keys of the differences without effect that a run has followed to the workload's end. */
    readonly harmless: Set<string>
    settleMsAt(stage: number): number
    /** The operator's longest pause before a write, in this change or in any. */
    pauseMsIn(change?: number): number
    /** How much longer than `recoveryMs` to wait for a timer to repair these symptoms. */
    repairMs(symptoms: readonly Symptom[]): number
    /** Called again and again while the run waits for a repair. */
    onUnrepaired(symptoms: readonly Symptom[], waitedMs: number): void
    /**
     * Asked at the end of the run: whether to find out if a restart of the operator repairs a wrong state. `isUnretried` says that the
     * operator has not repeated a request that the fault made fail.
     */
    triesRestart(isUnretried: boolean): boolean
  }
}

/** A reference run has no fault, and its failure ends the hunt. */
export const isReference = ({ test, isTolerant }: RunOptions): boolean => !test && !isTolerant
