/**
 * Platform is everything that a running actor needs from its host. thread/entry.ts builds one from a worker thread, and sim/host.ts from a
 * seed.
 */
import type { Clock } from '../base/clock.js'
import type { LogRecord } from '../base/log.js'
import type { Random } from '../base/random.js'
import type { Address } from './address.js'
import type { SupervisorRequest } from './context.js'
import type { ActorFault } from './faults.js'
import type { Link } from './link.js'
import type { Culprit } from './poison.js'
import type { TracerLimits } from './tracer.js'
import type { ReportedWait } from './wait-graph.js'

/** What an actor's own thread uses. */
export interface OwnUsage {
  /** Undefined where the system does not report it. */
  readonly cpuSeconds: number | undefined
  /** The heap's resident pages, and the buffers outside the heap. */
  readonly residentBytes: number
  /** Seconds since the epoch. */
  readonly startedAt: number
}

export interface Platform {
  readonly clock: Clock
  readonly random: Random
  /** Mixed into the seed of `context.ids`, so that a run with the same seed as an earlier one does not repeat its identifiers. */
  readonly idSalt?: string
  /** Runs a callback asynchronously, after those already deferred. */
  defer(run: () => void): void
  /** Opens a link to an incarnation. Rejects if it is not running. */
  connect(address: Address): Promise<Link>
  log(record: LogRecord): void
  /** Blocks the thread or exhausts its heap. Absent if the host cannot let an actor do that. */
  injectFatalFault?(fault: Extract<ActorFault, { type: 'hang' | 'out-of-memory' }>): void
  /** Reports a fault's hit count (see createFaultSet). */
  faultHit?(id: string, count: number): void
  /** Reports a crash, with the message that caused it if known. The host terminates the actor. */
  failed(error: unknown, culprit?: Culprit): void
  /** Reports that the actor's work is done. The host stops the actor. */
  finished?(): void
  supervise?(request: SupervisorRequest): void
  readonly tracing?: TracerLimits
  /** Absent unless the actor has a thread of its own. */
  readonly usage?: (() => OwnUsage) | undefined
  /** Reports the actor's long-outstanding calls. An empty list clears the previous report. */
  waiting?(waits: readonly ReportedWait[]): void
  /**
   * Reports the message whose handler is running synchronously, then undefined when it returns. Called only if PoisonState.watch is set.
   */
  currentMessage?(message: Culprit | undefined): void
  /** Lifts the listener limit of the actor's stop signal, to which each of its calls and streams may listen. */
  manyListeners?(signal: AbortSignal): void
}
