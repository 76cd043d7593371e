/**
 * The Host port starts and stops incarnations. thread/host.ts runs them in worker threads, and sim/host.ts runs them all on one thread. A
 * host tracks the running actors, announces starts and exits, and creates links. Restarts are the supervisor's job.
 */

import type { Timer } from '../base/clock.js'
import type { ActivityQuery, ActivityReport } from './activity.js'
import type { Address } from './address.js'
import type { SupervisorRequest } from './context.js'
import type { DeadLetterReport } from './dead-letters.js'
import type { FaultSpec } from './faults.js'
import type { Culprit } from './poison.js'
import type { ActorHealth } from './running-actor.js'
import type { TraceEvent } from './tracer.js'

/**
 * Describes an actor to start. `entry` names a worker entry (see cluster/threads/topology/entries.ts and sim/behaviours.ts). `config` is plain
 * data.
 */
export interface StartSpec {
  readonly role: string
  readonly name: string
  readonly entry: string
  /** Names the code cache of an actor that runs only a part of its entry. Default: the actors of an entry share one. */
  readonly codeCache?: string
  readonly config: unknown
  /** Heap limit in MiB. Defaults to the host's. A shared thread uses the limit of its first actor. */
  readonly heapMiB?: number
  /** Where the actor runs, if the host offers a choice. Default: its own thread. */
  readonly placement?: Placement
  /** On threads, leaves are not announced to each other, so that thousands of them cost linear time and memory. */
  readonly leaf?: boolean
}

/**
 * - 'thread': a dedicated worker thread.
 * - 'shared': the named worker thread, together with other actors. Only for actors without drivers.
 * - 'process': a dedicated child process.
 *
 * Calls, streams, exits and stops behave the same in each. docs/internals/supervision.md lists what a shared thread shares.
 */
export type Placement = { readonly type: 'thread' } | { readonly type: 'shared'; readonly thread: string } | { readonly type: 'process' }

/** Why an incarnation exited. */
export interface ExitReason {
  /**
   * - 'shutdown': it stopped on request.
   * - 'killed': it was terminated, on request or because it did not stop in time.
   * - 'crashed': it failed.
   * - 'hung', 'out-of-memory': a watchdog terminated it.
   */
  readonly type: 'shutdown' | 'killed' | 'crashed' | 'hung' | 'out-of-memory'
  /** The reason in words. */
  readonly message: string
  /** The code of the error that crashed it, if it has one. */
  readonly code?: string
  /** On threads: the stack trace of a crash, or of an error thrown while it stopped. */
  readonly stack?: string | undefined
  /** On threads: an injected hang, full heap or disk fault caused it. */
  readonly injected?: boolean
  /** The class and source location of the failed assertion or programming error that crashed it; see base/programming-error.ts. */
  readonly programmingError?: string
  /** @internal The last message events before a crash. */
  readonly trace?: readonly TraceEvent[]
  /** The message that caused the crash, if known; see poison.ts. */
  readonly culprit?: Culprit
}

/** Whether an exit is a failure that no kill or injected fault explains. A kill has a stack if the actor threw while it stopped. */
export function isUnexpected({ type, injected, stack }: ExitReason): boolean {
  if (injected || type === 'shutdown') return false
  return type !== 'killed' || Boolean(stack)
}

/** The shutdown timeout after Context.finish(). */
export const finishMs = 5_000

/** By default an injected hang is ended after this time, on threads and in the simulator. */
export const injectedHangMs = 500

/** One started incarnation. */
export interface Incarnation {
  readonly address: Address
  /** True from the end of its init until it exits. */
  readonly isReady: boolean
  /** Resolves when its init is done. If it exits first, rejects with the ExitReason's message. */
  readonly ready: Promise<void>
  /** Resolves when it exits, for any reason. Never rejects. */
  readonly exit: Promise<ExitReason>
  /** Requests a graceful stop, and kills it after `timeoutMs`. Resolves when it has exited. */
  stop(timeoutMs: number): Promise<ExitReason>
  /** Terminates it immediately. Idempotent. */
  kill(type: 'killed' | 'hung' | 'out-of-memory', message: string): void
  /** A timer that does not count the time for which the machine kept the actor from running. Absent in virtual time. */
  deadline?(ms: number, run: () => void): Timer
  health(): Promise<ActorHealth>
  /** The supervisor has received the requests that the actor made before this report. */
  activity(query: ActivityQuery): Promise<ActivityReport>
  inspect(): Promise<unknown>
  deadLetters(): Promise<DeadLetterReport>
  metrics(): Promise<string>
  /** Undefined if the host cannot measure resource usage, as in the simulator. */
  usage(): Usage | undefined
}

/** An incarnation's resource usage, readable from outside its thread. For a hung one, the values are those of its last heartbeats. */
export interface Usage {
  /** The fraction of the last sampling window in which the event loop was busy, from 0 to 1. */
  readonly eventLoopUtilization: number
  readonly heapBytes: number
  /** Memory outside the heap, mostly ArrayBuffers. */
  readonly externalBytes: number
}

export interface Host {
  /** Starts the next incarnation of `spec.name`. `onRequest` receives its Context.supervise() calls. */
  start(spec: StartSpec, onRequest?: (request: SupervisorRequest) => void): Incarnation
}

/** A host's fault injection interface. */
export interface FaultHost {
  /**
   * Injects a fault into the current and all later incarnations of an actor. A fatal fault (hang, out-of-memory) applies only to the
   * current one. Resolves when the fault is active.
   */
  fault(name: string, spec: FaultSpec): Promise<void>
  /** Removes a fault. Resolves with its hit count in the current incarnation. */
  heal(name: string, id: string): Promise<number>
  /** Resolves with an active fault's hit count in the current incarnation. */
  readonly hitsOf?: ((name: string, id: string) => Promise<number>) | undefined
  /** Returns an actor's lasting faults. */
  readonly faultsOf?: ((name: string) => readonly FaultSpec[]) | undefined
  /** Calls `listener` on each fault's 1st, 2nd, 4th, ... hit, and on every hit of an 'observe' fault. */
  onFaultHit(listener: (hit: FaultHit) => void): { cancel(): void }
}

export interface FaultHit {
  readonly actor: string
  readonly id: string
  readonly count: number
}
