/** What each kind of fault implements, and what a run offers to it. catalog.ts lists the kinds. */

import type { RequestSelector } from '../../../faults/types/api.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { ApiFrame, ApiRequest } from '../../../kubernetes/apiserver/protocol.js'
import type { DetourKind } from '../detour.js'
import { outlastPauses } from '../pauses.js'
import type { Call, Recording } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import type { CallHooks } from '../service/call-log.js'
import { type Testbed, untilIdle } from '../testbed.js'
import type { Point } from '../types.js'

export interface Fault<P extends Point> {
  /** Validates each field of a point in a plan file, other than `fault`. */
  readonly fields: Readonly<Record<string, (value: unknown, point: Readonly<Record<string, unknown>>) => boolean>>
  /** What its injector's measure() counts, such as 'processes killed'. */
  readonly effect: string
  /** Leaves out the points at which the fault-free runs show nothing to act on. */
  points(learned: Learned): Candidate<P>[]
  inject(point: P, run: RunControl): Injector
}

export interface Learned {
  readonly testbed: Testbed
  /** The fault-free runs. */
  readonly runs: readonly [Recording, ...Recording[]]
  /** As in HuntResult. */
  readonly varying: ReadonlySet<string>
  /** Adds a limit of the result to the report. */
  note(text: string): void
}

export interface Candidate<P extends Point = Point> {
  readonly description: string
  readonly point: P
  /** Describes the same point during another change. Only an API error has it. */
  readonly describeDuring?: (change: number) => string
}

export interface Injector extends Hooks {
  /** The fault's real effect, read at the end of the run. Its point passes only if this is positive. */
  measure(): number
}

/** A run calls these hooks and waits for them, so a fault lands at an exact place without timing. */
export interface Hooks extends CallHooks {
  /** Returns a response to send instead of the API server's. */
  respond?(request: ClientRequest): readonly ApiFrame[] | undefined
  /** Returns a request to send instead of this read. */
  rewrite?(request: ClientRequest, raw: ApiRequest): ApiRequest | undefined
  /** Rejecting drops the request. */
  beforeWrite?(request: ClientRequest): Promise<void>
  /** Rejecting drops the response. */
  afterWrite?(request: ClientRequest, status: number): Promise<void>
  afterStart?(): void
  /** `run.changes` does not include the coming change yet. */
  beforeChange?(): Promise<void>
  /** The step of a change has returned. Not called for a workload command. */
  afterStep?(): void
  /** The change and its wait steps are over, and the run is about to wait for the operator. */
  afterChange?(): Promise<void>
  /** The operator is idle and the state is right. Returning true makes the run wait and check the state again. */
  atRest?(): Promise<boolean>
  afterWorkload?(): Promise<void>
  /** While a lasting fault is active, the state is not expected to match, and the operator may exit as often as it likes. */
  isActive?(): boolean
}

export interface RunControl extends Recording {
  readonly testbed: Testbed
  readonly signal: AbortSignal
  /** How often the operator has exited by itself. */
  readonly exits: number
  /** Idle time after which the operator counts as finished. */
  readonly settleMs: number
  readonly references: readonly Recording[]
  /** Whether the run has other faults too. */
  readonly hasSeveralFaults: boolean
  /** The operator's longest pause before a write without faults, in this change or in any. */
  pauseMsIn(change?: number): number
  /** Records a step of the fault in the timeline. From the first one on, a symptom counts as caused by the fault. */
  acted(message: string): void
  /** Records that the fault made this request or call fail, so that the operator should try it again. */
  noteError(failed: ClientRequest | Call): void
  /** Records a symptom that comparing states cannot show. */
  fail(check: string, message: string): void
  /**
   * Injects an API fault, by default for the operator's requests. The returned function heals it and gives its hits. The run's end heals it
   * too.
   */
  inject(fault: object, requests: RequestSelector): Promise<() => Promise<number>>
  /** The run waits for this before the next one starts. */
  track(work: Promise<unknown>): void
  /** The run checks no state until this is done, and meanwhile the operator may exit. A rejection ends the run. */
  hold(work: Promise<unknown>): void
  /** Skips the waits and the check before the next change. Resolves once that change is stored. */
  hurry(): Promise<void>
  /** Declares that the fault changes what the operator sees in the current change, so that some differences are right. */
  detour(kind: DetourKind): void
  /** This object, its dependents and all pods may be created again, and generated values may change. */
  excuse(object: KubeObject): void
}

export const isAtLeast =
  (min: number) =>
  (value: unknown): boolean =>
    Number.isInteger(value) && Number(value) >= min

export const isText = (value: unknown): boolean => typeof value === 'string'

export const describeChange = ({ changes }: Recording, change: number): string => `"${changes[change - 1]?.description}" (change ${change})`

/**
 * An operator need not settle while it cannot see its own writes, so the wait also ends after a number of writes or exits. With `pauseMs`,
 * it outlasts a pass that is blocked. One that does not end may be waiting for its cache, so that is only a note, and the next
 * check of the state awaits it again.
 */
export async function untilStaleWorkIsDone(run: RunControl, idleMs: number, pauseMs?: number): Promise<void> {
  const writesMax = 2 * run.writes.length + 10
  const exitsMax = run.exits + 2
  const isEnough = (): boolean => run.writes.length > writesMax || run.exits > exitsMax
  const wait = (): Promise<number> => untilIdle(run.testbed, () => idleMs, run.signal, isEnough)
  try {
    await wait()
    if (pauseMs === undefined) return
    const unfinished = await outlastPauses(run.testbed, run, { pauseMs, idleMs, untilIdle: wait, isEnough }, run.signal)
    if (unfinished) run.testbed.notes.add(`At some points, an outdated cache caught up before the operator had finished: ${unfinished}.`)
  } catch {
    run.signal.throwIfAborted()
  }
}
