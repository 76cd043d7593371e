/** What a host can ask of an actor that it has started. actor-lifecycle.ts implements it. */
import type { ActivityQuery, ActivityReport } from './activity.js'
import type { MonitorEvent } from './context.js'
import type { DeadLetterReport } from './dead-letters.js'
import type { FaultSpec } from './faults.js'
import type { Link } from './link.js'
import type { ClockOffset } from './offset-clock.js'
import type { PoisonState } from './poison.js'
import type { TraceEvent, TraceObserver } from './tracer.js'

/** An actor's response to a health check. */
export interface ActorHealth {
  readonly mailbox: number
  readonly handled: number
  /** `handled`, broken down by sender. */
  readonly handledFrom: Readonly<Record<string, number>>
  readonly deadLetters: Readonly<Record<string, number>>
  /** Number of outstanding calls, by callee name. */
  readonly waitingFor: Readonly<Record<string, number>>
  /** Heap in use, or 0 if the host cannot measure it. */
  readonly heapBytes: number
  /** Problems reported through Context.problem(), and injected faults that block the actor. Absent if there are none. */
  readonly problems?: readonly string[]
  readonly paused?: boolean
}

export interface RunningActor {
  /** Accepts a link that a peer opened. */
  accept(link: Link): void
  directory(event: MonitorEvent): void
  health(): ActorHealth
  activity(query: ActivityQuery): ActivityReport
  inspect(): unknown
  metrics(): string
  trace(): TraceEvent[]
  /** Injects a fault (see faults.ts). */
  fault(spec: FaultSpec): void
  /** Removes a fault and returns its hit count. */
  heal(id: string): number
  hits(id: string): number
  setClockOffset(offset: ClockOffset): void
  /** Reports every later message event to `observer`. Pass undefined to stop. */
  observe(observer: TraceObserver | undefined): void
  deadLetters(): DeadLetterReport
  /** Replaces the list of parked messages, which the actor rejects. */
  park(parked: PoisonState['parked']): void
  /** Fails an outstanding call with code 'Deadlock'. `wait` is the id of its ReportedWait. */
  failCall(wait: string, message: string): void
  /** Stops gracefully: aborts the context's signal, awaits Instance.terminate, then halts. */
  stop(): Promise<void>
  /** Stops immediately, without calling Instance.terminate. */
  halt(): void
}
