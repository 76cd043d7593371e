/** Plans and faults as users write them: defaults can be left out, a duration can be text, and a string can stand for a list. */
import type { Fault } from '../catalog.js'
import type { RequestSelector } from '../types/api.js'
import type { OperationOf } from '../types/operations.js'
import type { Plan, PlanClient, ProbePhase } from './plan.js'
import type { PodRef } from './references.js'
import type { StepSchedule } from './schedule.js'

/** Text with a unit, such as '250ms' or '1.5s'. Zero needs none. */
export type Duration = 0 | `${number}${string}`
type OneOrMore<T> = T | readonly T[]

type Defaulted =
  | 'pick'
  | 'probability'
  | 'skip'
  | 'windowMs'
  | 'revisions'
  | 'kills'
  | 'everyMs'
  | 'jitterMs'
  | 'direction'
  | 'scope'
  | 'answer'
  | 'events'
  | 'calls'
  | 'mode'
  | 'gracePeriod'
  | 'workers'
  | 'percent'
  | 'errno'
  | 'clockIds'
  | 'shape'
  | 'nodes'
  | 'bytes'
  | 'bits'
type Timed = `${string}Ms` | 'latency' | 'jitter' | 'delay' | 'timeOffset' | 'timeout' | 'hold'

/** Selects requests. Each field that is set must match. */
type RequestsInput = Written<RequestSelector> & {
  /** In place of `user`: a ServiceAccount as `NAMESPACE/NAME`, or `NAME` in the namespace default, as for kubeconfigFor(). */
  readonly serviceAccount?: OneOrMore<string>
}

type Value<Key, T> = Key extends 'requests'
  ? RequestsInput
  : T extends number
    ? Key extends Timed
      ? Duration | number
      : T
    : T extends readonly string[]
      ? OneOrMore<T[number]>
      : T extends readonly unknown[]
        ? T
        : Written<T>
/** `T` as a plan spells it: fields with defaults are optional, durations can be text, and one string can stand for a list. */
type Written<T> = T extends object
  ? { readonly [Key in keyof T as Exclude<Key, Defaulted>]: Value<Key, T[Key]> } & {
      readonly [Key in keyof T as Extract<Key, Defaulted>]?: Value<Key, T[Key]>
    }
  : T

/** One of the faults in docs/reference/faults.md. */
export type FaultInput = Written<Fault> | (Omit<Written<OperationOf<'command'>>, 'pod'> & { readonly pod: PodInput })

export interface StepInput {
  /** Must be unique among the steps. Default: the position and type, such as '1-kill'. */
  readonly name?: string
  /** The fault to inject, or the operation to perform. */
  readonly fault: FaultInput
  /** The delay from the start of the plan, or from the trigger. Default 0. */
  readonly at?: Duration
  /** The duration of a lasting fault. Default: until the end of the plan. */
  readonly for?: Duration
  /** Repeats the step at this interval. A step has at most one of `every`, `schedule` and `when`. */
  readonly every?: Duration
  /** The maximum number of injections. Default: unlimited with `every`, and 1 with `when`. */
  readonly times?: number
  /** The run may pass although this step had no effect, provided that another had. */
  readonly optional?: boolean
  /** Repeats the step on a cron schedule. */
  readonly schedule?: Written<StepSchedule>
  /** Starts the step at the `count`-th matching request or actor event, instead of at a time. */
  readonly when?:
    | {
        readonly requests: RequestsInput
        readonly count?: number
        readonly moment?: 'before' | 'after'
        readonly hold?: Duration
      }
    | { readonly actors: OneOrMore<string>; readonly event: 'running' | 'ended'; readonly count?: number }
}

/** Text is `NAME` or `NAMESPACE/NAME`. */
type PodInput = string | Partial<PodRef>

interface ServiceInput {
  /** `NAME` or `NAMESPACE/NAME`. */
  readonly service: string
  /** The number or name of the Service's port. */
  readonly port?: number | string
  /** The pod to connect from. Default: a node. */
  readonly from?: PodInput
}

export interface ClientInput {
  /** Must be unique among the plan's clients. */
  readonly name: string
  /** The data type that its history is checked against. See docs/reference/histories.md. */
  readonly model: PlanClient['model']
  /** The program that prints the operations. */
  readonly command: OneOrMore<string>
  /** Where it runs. Default: on the host. */
  readonly pod?: PodInput
  /** The limit for its first successful write, and for its exit once its stdin is closed. Default 60 s. */
  readonly timeout?: Duration
}

export interface ProbeInput {
  /** Must be unique among the probes. */
  readonly name: string
  /** When to check, relative to the faults. Default: 'before' and 'after'. */
  readonly phases?: OneOrMore<ProbePhase>
  /** The interval between checks. Default 1 s. */
  readonly every?: Duration
  /** The time limit of one check. Default 5 s. */
  readonly timeout?: Duration
  /** The fraction of the plan's duration for which 'during' checks may fail. Default 0. */
  readonly tolerance?: number
  /** Stops the plan when the tolerance is used up. */
  readonly abort?: boolean
  /** Allows no retries and no tolerance. */
  readonly strict?: boolean
  /** The number of 'before' or 'after' checks in a row that must pass. Default 1. */
  readonly successThreshold?: number
  /** What to check. See docs/reference/chaos-plans.md for each type. */
  readonly check:
    | { readonly type: 'http'; readonly url: string; readonly status?: number }
    | ({ readonly type: 'http'; readonly path?: string; readonly status?: number } & ServiceInput)
    | ({ readonly type: 'tcp' } & ServiceInput)
    | { readonly type: 'exec'; readonly pod: PodInput; readonly command: OneOrMore<string>; readonly exitCode?: number }
    | {
        readonly type: 'object'
        readonly path: string
        readonly exists?: boolean
        readonly field?: string
        readonly equals?: unknown
        readonly condition?: { readonly type: string; readonly status?: string }
      }
    | { readonly type: 'actor'; readonly actors: OneOrMore<string>; readonly running?: boolean }
    | { readonly type: 'command'; readonly command: OneOrMore<string>; readonly exitCode?: number }
}

export interface PlanInput {
  /** The plan's name in results and reports. */
  readonly name: string
  /** The length of the fault phase, at most a day. All faults are healed when it ends. */
  readonly duration: Duration
  /** The time allowed afterwards for recovery. Default 60 s. */
  readonly settle?: Duration
  /** How long a pod that restarted or was replaced must stay ready. See docs/reference/chaos-plans.md#convergence. */
  readonly stableFor?: Duration
  /** How long clients go on after the faults. See docs/reference/chaos-plans.md#the-observation-period. */
  readonly observe?: Duration
  /** Syncs the power-loss volumes before the steps start, so that a power cut spares the installation. Default false. */
  readonly syncVolumes?: boolean
  /** Runs Troupe's competing clients, which check the Kubernetes API. Default false. See docs/reference/contention.md. */
  readonly contention?: boolean
  /** With `contention`: the contests that the cluster may be unable to run, by name or glob, such as 'node ports'. */
  readonly optionalContests?: readonly string[]
  /** Seeds the plan's random choices. Default 1. */
  readonly seed?: string | number
  /** Where it may run: 'threads' (live clusters), 'sim' (the simulator) or 'any' (the default). */
  readonly stage?: Plan['stage']
  /** The faults and operations, each with its timing. */
  readonly steps?: readonly StepInput[]
  /** Checks that must pass before, during or after the faults. */
  readonly probes?: readonly ProbeInput[]
  /** Your programs that use the application meanwhile, and whose histories are checked. */
  readonly clients?: readonly ClientInput[]
}
