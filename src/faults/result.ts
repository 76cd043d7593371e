/** The events and the result of a chaos run, as plain JSON. Times are in milliseconds since the start of the run. */

import type { HiddenCount, Outcome, Statement } from '../base/obligations.js'
import type { Explanation } from '../kubernetes/why/explanation.js'
import type { ApplicationResult } from './application-result.js'
import type { Fault } from './catalog.js'
import type { ContentionResult } from './contention/result.js'
import type { Plan, ProbePhase } from './plan/plan.js'
import type { Diagnostics } from './verdicts/diagnostics/types.js'
import type { HistoryResult } from './verdicts/histories/check-history.js'
import type { ExecutionMode } from './vocabulary.js'
import type { WorkloadResult } from './workload.js'

export type ChaosEvent = {
  /** Milliseconds since the start of the run. */
  readonly atMs: number
} & (
  | { readonly type: 'begun'; readonly plan: string; readonly within: 'safe' | 'unsafe' }
  /** A step injected its fault into `actors`. Later events of this injection have the same `id`. */
  | {
      readonly type: 'injected'
      readonly step: string
      readonly id: string
      readonly fault: Fault
      readonly actors: readonly string[]
      /** How long the injection took. It was confirmed at `atMs`. */
      readonly tookMs?: number
      /** The random choices that `actors` does not show, such as the sides of a partition. */
      readonly detail?: string
    }
  /** A fault took effect for the first time. */
  | { readonly type: 'acted'; readonly step: string; readonly id: string }
  /** A fault ended, after taking effect `hits` times. */
  | { readonly type: 'healed'; readonly step: string; readonly id: string; readonly hits: number; readonly inForceMs?: number }
  /** One of Troupe's actors started, exited or became degraded. */
  | { readonly type: 'actor'; readonly event: 'running' | 'ended' | 'degraded'; readonly actor: string; readonly reason?: string }
  /** A probe made one check. */
  | {
      readonly type: 'probe'
      readonly probe: string
      readonly phase: ProbePhase
      readonly ok: boolean
      readonly found?: string
      /** How long the check took. It ended at `atMs`. */
      readonly ms?: number
      /** The end of a command's stdout and stderr. */
      readonly output?: string
      /** The check neither passed nor failed: it could not run, or the machine was overloaded. */
      readonly inconclusive?: boolean
    }
  /** The run entered another phase. */
  | { readonly type: 'phase'; readonly phase: 'before' | 'during' | 'healed' | 'after' }
  /** The run is over. */
  | { readonly type: 'ended'; readonly verdict: Verdict }
)

/**
 * - passed: every check held, and every required step, probe and client was measured.
 * - failed: an acknowledged write was lost, a probe or an operation failed, a client's history is not linearizable, or a client or the cluster did not recover.
 * - inconclusive: nothing failed, but something could not be injected or observed.
 * - aborted: the run ended early.
 */
export interface Verdict {
  /** 'inconclusive' means that nothing failed, but the evidence for a pass is missing. 'aborted' means that the run was stopped early. */
  readonly outcome: 'passed' | 'failed' | 'inconclusive' | 'aborted'
  /** Whether the system must tolerate the plan's faults. A failure under an 'unsafe' plan is not a bug. */
  readonly within: 'safe' | 'unsafe'
  /** Why the run did not pass. */
  readonly reasons: readonly string[]
}

export interface StepResult {
  /** The step's name in the plan. */
  readonly name: string
  /** How often the fault was injected. */
  readonly injections: number
  /** How often it took effect, such as the number of requests that it failed. */
  readonly hits: number
  /** For a lasting fault: how long it was really in force. */
  readonly inForceMs?: number
  /** For a lasting fault: how long the plan asked for. */
  readonly plannedMs?: number
  /** Whether the run may pass although the step had no effect. */
  readonly optional?: boolean
}

export interface ProbeResult {
  /** The probe's name in the plan. */
  readonly name: string
  /** The phase that these counts cover. */
  readonly phase: ProbePhase
  /** The number of checks. */
  readonly looks: number
  /** The number of checks that failed. */
  readonly failures: number
  /** What the last failed check found. */
  readonly lastFound?: string
  /** The output of the last command that failed. */
  readonly lastOutput?: string
  /** Checks that neither passed nor failed. */
  readonly inconclusive?: number
  /** In phase 'during': for how long checks failed. */
  readonly failedMs?: number
  /** In phase 'during': for how long the probe was observed. */
  readonly observedMs?: number
}

export interface ClientResult extends HistoryResult {
  /** The client's name in the plan. */
  readonly name: string
  /** The lines that it printed, up to a malformed one, and the run's own as the process `nemesis`. */
  readonly history: string
  /** The end of its stderr. */
  readonly stderr?: string
}

/** How long the clients went on between the end of the faults and their final reads. */
export interface ObservationResult {
  /** The length of the whole observation. */
  readonly observedMs: number
  /** The time at its end without errors, restarts or a change of role. It is less than `periodMs` if the wait gave up. */
  readonly quietMs: number
  /** The quiet time that the run waited for. */
  readonly periodMs: number
  /** What last started the period again. */
  readonly lastChange?: string
}

/** An actor's outage, from its exit until it is ready again. */
export interface Recovery {
  /** The actor's name. */
  readonly actor: string
  /** When it exited, in milliseconds since the start of the run. */
  readonly atMs: number
  /** The length of the outage. Absent if the actor had not recovered by the end of the run. */
  readonly ms?: number
  /** Why it exited. */
  readonly reason: string
}

export interface ChaosResult {
  /** The plan that ran, with its defaults filled in. */
  readonly plan: Plan
  /** Whether it ran on a live cluster or in the simulator. */
  readonly stage: ExecutionMode
  /** When the run began, in milliseconds since 1970. */
  readonly startedAt: number
  /** The length of the whole run, including the recovery. */
  readonly lengthMs: number
  /** What happened during the run, in order. */
  readonly events: readonly ChaosEvent[]
  /** What each step of the plan achieved. */
  readonly steps: readonly StepResult[]
  /** One entry for each probe and phase. */
  readonly probes: readonly ProbeResult[]
  /** What the user's application did. It is absent if a search made no run. `recoveries` and `workload` are about Troupe's own actors and store. */
  readonly application?: ApplicationResult
  /** The outages of Troupe's own actors. */
  readonly recoveries: readonly Recovery[]
  /** The writes of Troupe's own client. Absent if it did not run. */
  readonly workload?: WorkloadResult
  /** What Troupe's competing clients did and found, in a plan with `contention`. */
  readonly contention?: ContentionResult
  /** Those of the plan's clients that were started. */
  readonly clients?: readonly ClientResult[]
  /** How long the plan's clients were observed after the faults. */
  readonly observation?: ObservationResult
  /** Whether the run passed, failed or was inconclusive. An aborted run is inconclusive. */
  readonly outcome: Outcome
  /** The reasons for the outcome, and whether the run was aborted. */
  readonly verdict: Verdict
  /** In a failed run: `troupe why` for the first few objects that violate an invariant or have not converged. */
  readonly causes?: readonly Explanation[]
  /** If a run on a live cluster did not pass: the containers' logs, the Events and the pods' states. */
  readonly diagnostics?: Diagnostics
  /** In a run that has no verdict: what had still not recovered long after the faults were healed. */
  readonly unrecovered?: string
  /** What the checks excused. */
  readonly hidden?: readonly HiddenCount[]
  /** What was already broken before the plan. It does not affect the verdict. */
  readonly preexisting?: readonly string[]
  /** Steps that took effect fewer times than requested, checks that passed only on a retry, and crashes that no fault caused. */
  readonly warnings?: readonly string[]
  /** The workloads that ended worse than they began, whatever the verdict. */
  readonly worse?: readonly string[]
  /** What the verdict covers. */
  readonly checked?: readonly string[]
  /** What the verdict does not cover. */
  readonly notChecked?: readonly string[]
  /** The failures, `checked` and `notChecked` as records with a kind and a subject. */
  readonly statements: readonly Statement[]
  /** The version of Troupe that produced it. Version 0.1.0 left it out. */
  readonly troupeVersion?: string
}

/** The reason with which a reset aborts a run's signal. */
export const resetReason = 'the cluster was reset'
