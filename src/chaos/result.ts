/** The events and the result of a chaos run, as plain JSON. Times are in milliseconds since the start of the run. */
import type { Explanation } from '../api/causes/explanation.js'
import type { Outcome } from '../base/obligations.js'
import type { ApplicationResult } from './application-result.js'
import type { Fault } from './catalog.js'
import type { HistoryResult } from './clients/check-history.js'
import type { Plan, ProbePhase } from './plan/plan.js'
import type { ExecutionMode } from './vocabulary.js'
import type { WorkloadResult } from './workload.js'

export type ChaosEvent = { readonly atMs: number } & (
  | { readonly type: 'begun'; readonly plan: string; readonly within: 'safe' | 'unsafe' }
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
  | { readonly type: 'healed'; readonly step: string; readonly id: string; readonly hits: number; readonly inForceMs?: number }
  | { readonly type: 'actor'; readonly event: 'running' | 'ended' | 'degraded'; readonly actor: string; readonly reason?: string }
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
  | { readonly type: 'phase'; readonly phase: 'before' | 'during' | 'healed' | 'after' }
  | { readonly type: 'ended'; readonly verdict: Verdict }
)

/**
 * - passed: every check held, and every required step, probe and client was measured.
 * - failed: an acknowledged write was lost, a probe or an operation failed, a client's history is not linearizable, or a client or the cluster did not recover.
 * - inconclusive: nothing failed, but something could not be injected or observed.
 * - aborted: the run ended early.
 */
export interface Verdict {
  readonly outcome: 'passed' | 'failed' | 'inconclusive' | 'aborted'
  /** Whether the system must tolerate the plan's faults. A failure under an 'unsafe' plan is not a bug. */
  readonly within: 'safe' | 'unsafe'
  readonly reasons: readonly string[]
}

export interface StepResult {
  readonly name: string
  readonly injections: number
  readonly hits: number
  /** For a lasting fault: how long it was really in force, and how long the plan asked for. */
  readonly inForceMs?: number
  readonly plannedMs?: number
  readonly optional?: boolean
}

export interface ProbeResult {
  readonly name: string
  readonly phase: ProbePhase
  readonly looks: number
  readonly failures: number
  readonly lastFound?: string
  /** The output of the last command that failed. */
  readonly lastOutput?: string
  /** Checks that neither passed nor failed. */
  readonly inconclusive?: number
  /** In phase 'during': for how long checks failed, out of the time observed. */
  readonly failedMs?: number
  readonly observedMs?: number
}

export interface ClientResult extends HistoryResult {
  readonly name: string
  /** The lines that it printed, up to a malformed one, and the run's own as the process `nemesis`. */
  readonly history: string
  /** The end of its stderr. */
  readonly stderr?: string
}

/** How long the clients went on between the end of the faults and their final reads. */
export interface ObservationResult {
  readonly observedMs: number
  /** The time at its end without errors, restarts or a change of role. It is less than `periodMs` if the wait gave up. */
  readonly quietMs: number
  readonly periodMs: number
  /** What last started the period again. */
  readonly lastChange?: string
}

/** An actor's outage, from its exit until it is ready again. */
export interface Recovery {
  readonly actor: string
  readonly atMs: number
  /** Absent if the actor had not recovered by the end of the run. */
  readonly ms?: number
  readonly reason: string
}

export interface ChaosResult {
  readonly plan: Plan
  readonly stage: ExecutionMode
  /** Wall-clock time, in milliseconds since 1970. */
  readonly startedAt: number
  readonly lengthMs: number
  readonly events: readonly ChaosEvent[]
  readonly steps: readonly StepResult[]
  readonly probes: readonly ProbeResult[]
  /** What the user's application did. `recoveries` and `workload` are about Troupe's own actors and store. */
  readonly application?: ApplicationResult
  readonly recoveries: readonly Recovery[]
  readonly workload?: WorkloadResult
  /** Those of the plan's clients that were started. */
  readonly clients?: readonly ClientResult[]
  readonly observation?: ObservationResult
  readonly verdict: Verdict
  /** The verdict's outcome, in the terms that all of Troupe's results share: an aborted run is inconclusive. */
  readonly outcome?: Outcome
  /** In a failed run: `troupe why` for the first few objects that violate an invariant or have not converged. */
  readonly causes?: readonly Explanation[]
  /** What was already broken before the plan. It does not affect the verdict. */
  readonly preexisting?: readonly string[]
  /** Steps that took effect fewer times than requested, checks that passed only on a retry, and crashes that no fault caused. */
  readonly warnings?: readonly string[]
  /** The workloads that ended worse than they began, whatever the verdict. */
  readonly worse?: readonly string[]
  /** What the verdict covers, and what it does not. */
  readonly checked?: readonly string[]
  readonly notChecked?: readonly string[]
  /** The version of Troupe that produced it. Version 0.1.0 left it out. */
  readonly troupeVersion?: string
}

/** The reason with which a reset aborts a run's signal. */
export const resetReason = 'the cluster was reset'
