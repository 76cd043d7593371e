/**
 * The Plan type: which faults to inject, when and for how long, and which probes must pass. It is plain JSON, and is the same on threads
 * and in the simulator. All durations are in milliseconds. parse-plan.ts parses a plan, check-plan.ts validates it against a cluster, and
 * nemesis.ts runs it.
 */

import { matchesGlob } from '../../base/glob.js'
import type { Fault } from '../catalog.js'
import type { PodNames, Sample } from '../pods/selector.js'
import type { RequestSelector } from '../types/api.js'
import type { ModelName } from '../verdicts/histories/signatures.js'
import type { ExecutionMode } from '../vocabulary.js'
import type { PodRef } from './references.js'
import type { StepSchedule } from './schedule.js'

export interface Plan {
  /** The plan's name in results and reports. */
  readonly name: string
  /** The execution mode that the plan is for. Default: 'any'. */
  readonly stage: ExecutionMode | 'any'
  /** Seeds the plan's random choices. */
  readonly seed: string
  /** The length of the fault phase. All faults are healed when it ends. */
  readonly durationMs: number
  /** The time allowed afterwards for recovery and for the `after` probes to pass. */
  readonly settleMs: number
  /** How long a pod that restarted or was replaced must stay ready, at least. Default: see docs/reference/chaos-plans.md#convergence. */
  readonly stableForMs?: number
  /** How long clients go on after the faults while nothing happens. Default: see docs/reference/chaos-plans.md#the-observation-period. */
  readonly observeMs?: number
  /** Syncs the power-loss volumes before the steps start, so that a power cut spares the installation. */
  readonly syncVolumes?: boolean
  /** Runs Troupe's competing clients, which check the Kubernetes API. See docs/reference/contention.md. */
  readonly contention?: boolean
  /** With `contention`: the contests that the cluster may be unable to run, by name or glob, such as 'node ports'. */
  readonly optionalContests?: readonly string[]
  /** The faults and operations, each with its timing. */
  readonly steps: readonly Step[]
  /** Checks that must pass before, during or after the faults. */
  readonly probes: readonly Probe[]
  /** Your programs that use the application meanwhile, and whose histories are checked. */
  readonly clients?: readonly PlanClient[]
  /** The warnings that version 0.5.0 or earlier stored with the plan. */
  readonly warnings?: readonly string[]
}

export interface ServiceRef {
  /** `namespace/name`. */
  readonly service: string
  /** A number or a name. Default: the Service's only TCP port. */
  readonly port?: number | string
  /** The pod from whose network to connect. Default: a node. */
  readonly from?: PodRef
}

/** A user's program that prints its operations. Live clusters only. */
export interface PlanClient {
  /** Must be unique in the plan. */
  readonly name: string
  /** The data type that its history is checked against. See docs/reference/histories.md. */
  readonly model: ModelName
  /** The program and its arguments. */
  readonly command: readonly string[]
  /** Where it runs. Default: on the host. */
  readonly pod?: PodRef
  /** The limit for its first successful write, and for its exit once its stdin is closed. */
  readonly timeoutMs: number
}

export interface Step {
  /** Must be unique in the plan. */
  readonly name: string
  /** The fault to inject, or the operation to perform. */
  readonly fault: Fault
  /** The delay from the start of the plan, or from the trigger. */
  readonly atMs: number
  /** The duration of a lasting fault. Default: until the end of the plan. */
  readonly forMs?: number
  /** Repeats the step at this interval. */
  readonly everyMs?: number
  /** The maximum number of injections. Default: unlimited with `everyMs`, and otherwise 1. */
  readonly times?: number
  /** The run may pass although this step had no effect, provided that another had. */
  readonly optional?: boolean
  /** Starts the step on an event instead of at a time. */
  readonly when?: Trigger
  /** Repeats the step on a cron schedule. */
  readonly schedule?: StepSchedule
  /** From Chaos Mesh modes: how many actors of a fault parameter each injection affects. */
  readonly sample?: Readonly<Record<string, Sample>>
  /** From Chaos Mesh's `selector.pods`: if one of these pods exists, this step is replaced by `step`, refused, or else dropped. */
  readonly ifPods?: { readonly names: PodNames; readonly step?: Step; readonly refusal?: string }
  /** Fields of the Chaos Mesh resource that have no effect. */
  readonly warnings?: readonly string[]
}

export type Trigger =
  /** Fires on the `count`-th matching request: before it is executed, or after it is executed and before the response. */
  | {
      readonly type: 'requests'
      readonly requests: RequestSelector
      readonly count: number
      readonly moment: 'before' | 'after'
      /** How long to hold the request, so that the fault takes effect first. */
      readonly holdMs: number
    }
  /** Fires the `count`-th time that a matching actor starts running or ends. */
  | { readonly type: 'actor'; readonly event: 'running' | 'ended'; readonly actors: readonly string[]; readonly count: number }

export type ProbePhase = 'before' | 'during' | 'after'

export interface Probe {
  /** Must be unique in the plan. */
  readonly name: string
  /** When to check, relative to the faults. */
  readonly phases: readonly ProbePhase[]
  /** The interval between checks in phase 'during'. */
  readonly everyMs: number
  /** The time limit of one check. */
  readonly timeoutMs: number
  /** The fraction of the time of phase 'during' for which checks may fail. */
  readonly tolerance: number
  /** Whether a failure beyond the tolerance ends the plan at once. */
  readonly abort: boolean
  /** In phases 'before' and 'after', a failed check is not retried. */
  readonly strict?: boolean
  /** In phases 'before' and 'after', the number of checks in a row that must pass. Default 1. */
  readonly successThreshold?: number
  /** What to check. */
  readonly check: Check
}

export type Check =
  | { readonly type: 'http'; readonly url: string; readonly status: number }
  | ({ readonly type: 'http'; readonly path: string; readonly status: number } & ServiceRef)
  | ({ readonly type: 'tcp' } & ServiceRef)
  | { readonly type: 'exec'; readonly pod: PodRef; readonly command: readonly string[]; readonly exitCode: number }
  /**
   * A GET of an API path. With `field`, a dotted path, the value there must equal `equals`. With `condition`, the object must have that
   * condition.
   */
  | {
      readonly type: 'object'
      readonly path: string
      readonly exists: boolean
      readonly field?: string
      readonly equals?: unknown
      readonly condition?: { readonly type: string; readonly status: string }
    }
  /** Every matching actor must be in this state. */
  | { readonly type: 'actor'; readonly actors: readonly string[]; readonly running: boolean }
  /** A program must exit with this code. Live clusters only. */
  | { readonly type: 'command'; readonly command: readonly string[]; readonly exitCode: number }

export const cutsPower = ({ steps }: Plan): boolean => steps.some(({ fault }) => fault.type === 'power-loss')

/** The status codes with which the plan may reject the requests of a test's own clients. In the simulator, the actor `cluster` sends those. */
export function injectedCodes({ steps, stage }: Plan): number[] {
  const mayHit = (actors: readonly string[] = ['*']): boolean => stage !== 'sim' || actors.some((glob) => matchesGlob(glob, 'cluster'))
  return [...new Set(steps.flatMap(({ fault }) => (fault.type === 'api-error' && mayHit(fault.requests.actor) ? Number(fault.code) : [])))]
}

/** Formats a plan as JSON that parsePlan() reads back unchanged. */
export function formatPlan(plan: Plan): string {
  return JSON.stringify(plan, null, 2)
}

/** The warnings that parsing left on the plan and on its steps, each once. */
export const parseWarnings = (plan: Plan): string[] => [...new Set([plan, ...plan.steps].flatMap(({ warnings = [] }) => warnings))]

/** Summarizes a plan in one line. */
export function summarize({ name, steps, durationMs, seed }: Plan): string {
  return `${name}: ${steps.map(({ fault, ifPods }) => (ifPods?.step ? `${ifPods.step.fault.type} (or ${fault.type} on actors)` : fault.type)).join(', ') || 'no faults'} in ${durationMs} ms, seed ${seed}`
}
