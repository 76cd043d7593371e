/** Plans and faults as users write them: defaults can be left out, a duration can be text, and a string can stand for a list. */
import type { Fault } from '../catalog.js'
import type { RequestSelector } from '../faults/api.js'
import type { OperationOf } from '../faults/operations.js'
import type { Plan, PlanClient, ProbePhase } from './plan.js'
import type { PodRef } from './references.js'
import type { StepSchedule } from './schedule.js'

/** Milliseconds, or text such as '1.5s'. */
type Duration = number | `${number}${string}`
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

type Value<Key, T> = T extends number
  ? Key extends Timed
    ? Duration
    : T
  : T extends readonly string[]
    ? OneOrMore<T[number]>
    : T extends readonly unknown[]
      ? T
      : Written<T>
type Written<T> = T extends object
  ? { readonly [Key in keyof T as Exclude<Key, Defaulted>]: Value<Key, T[Key]> } & {
      readonly [Key in keyof T as Extract<Key, Defaulted>]?: Value<Key, T[Key]>
    }
  : T

/** One of the faults in docs/reference/faults.md. */
export type FaultInput = Written<Fault> | (Omit<Written<OperationOf<'command'>>, 'pod'> & { readonly pod: PodInput })

export interface StepInput {
  readonly name?: string
  readonly fault: FaultInput
  readonly at?: Duration
  readonly for?: Duration
  readonly every?: Duration
  readonly times?: number
  readonly optional?: boolean
  readonly schedule?: Written<StepSchedule>
  readonly when?:
    | {
        readonly requests: Written<RequestSelector>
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
  readonly port?: number | string
  readonly from?: PodInput
}

export interface ClientInput {
  readonly name: string
  readonly model: PlanClient['model']
  readonly command: OneOrMore<string>
  readonly pod?: PodInput
  readonly timeout?: Duration
}

export interface ProbeInput {
  readonly name: string
  readonly phases?: OneOrMore<ProbePhase>
  readonly every?: Duration
  readonly timeout?: Duration
  readonly tolerance?: number
  readonly abort?: boolean
  readonly strict?: boolean
  readonly successThreshold?: number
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
  readonly name: string
  readonly duration: Duration
  readonly settle?: Duration
  readonly stableFor?: Duration
  readonly observe?: Duration
  readonly syncVolumes?: boolean
  readonly seed?: string | number
  readonly stage?: Plan['stage']
  readonly steps?: readonly StepInput[]
  readonly probes?: readonly ProbeInput[]
  readonly clients?: readonly ClientInput[]
}

/** Accepts any value, such as parsed YAML, which is checked at run time. Unlike `unknown`, it keeps an editor's completions in a union. */
export type Unchecked = NonNullable<unknown> | null | undefined
