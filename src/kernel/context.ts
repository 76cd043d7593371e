/**
 * Context is a behaviour's only access to time, randomness and other actors. It is the same on threads and in the simulator. Anything else
 * that a component needs, such as a disk, a socket or a container runtime, is a port that its entry passes to init.
 */
import type { Clock } from '../base/clock.js'
import type { Ids } from '../base/ids.js'
import type { Logger } from '../base/log.js'
import type { Metrics } from '../base/metrics.js'
import type { Random } from '../base/random.js'
import type { Activity } from './activity.js'
import type { Address } from './address.js'
import type { Faults } from './faults.js'
import type { Protocol } from './protocol.js'
import type { Resets } from './resets.js'
import type { Stream } from './stream.js'
import type { OutsideTracer } from './tracer.js'

export interface Context {
  /** This actor's address. */
  readonly self: Address
  /** The actor's time and timers. They are virtual in the simulator. */
  readonly clock: Clock
  /** A clock that ignores clock advances (offset-clock.ts). Use it for I/O timeouts. */
  readonly steadyClock: Clock
  /** The actor's seeded random numbers. */
  readonly random: Random
  /** Generates identifiers. */
  readonly ids: Ids
  /** Writes to the actor's log. */
  readonly log: Logger
  /** The actor's Prometheus metrics. */
  readonly metrics: Metrics
  /** The bytes of the messages that this incarnation has exchanged with each actor, by name. */
  traffic(): ReadonlyMap<string, Traffic>
  /** Aborted when the actor is asked to stop, before Instance.terminate is called. */
  readonly signal: AbortSignal
  /** Returns a reference to the actor with this name. The reference survives restarts and connects on first use. */
  actor<P extends Protocol>(name: string): ActorRef<P>
  /** Returns the addresses of the running actors, sorted by name. */
  running(): readonly Address[]
  /**
   * Calls `listener` whenever the named actor finishes its init ('up') or exits ('down'). If the actor is already running, 'up' is
   * delivered asynchronously.
   */
  monitor(name: string, listener: (event: MonitorEvent) => void): { cancel(): void }
  /**
   * Runs a background task. If the task rejects before the actor is asked to stop, the actor crashes, so a background failure is never
   * swallowed.
   */
  spawn(label: string, run: () => Promise<void>): void
  /** Crashes the actor and leaves the rest to its supervisor. Use it for bugs and broken ports, not for bad input. */
  crash(error: unknown): void
  /**
   * Asks the host to stop this actor because its work is done. Instance.terminate runs and the exit reason is 'shutdown'. A permanent child
   * is restarted.
   */
  finish(): void
  /** Asks the supervisor to start or release the thread of an on-demand worker. Requests arrive in order. */
  supervise(request: SupervisorRequest): void
  /** Reports a lasting problem, such as a stuck informer, in `troupe ps` and `status`. An undefined message clears the key. */
  problem(key: string, message: string | undefined): void
  /** The injected faults, for components that implement a fault layer themselves. */
  readonly faults: Faults
  /** Records exchanges with clients that are not actors. */
  readonly outside: OutsideTracer
  /** Declares work that the kernel cannot see. */
  readonly activity: Activity
  /** The phase of the cluster's reset, for components that must pause or forget something during one. */
  readonly resets: Resets
  /** Lifts the listener limit of a signal that stands in for `signal`. */
  manyListeners(signal: AbortSignal): void
}

export interface Traffic {
  readonly sent: number
  readonly received: number
}

export interface SupervisorRequest {
  readonly type: 'activate' | 'release'
  readonly name: string
}

export interface MonitorEvent {
  /** Whether the actor has started or exited. */
  readonly type: 'up' | 'down'
  /** The incarnation that did so. */
  readonly address: Address
  /** Why it exited. */
  readonly reason?: string
}

export interface CallOptions {
  /** Milliseconds until the call fails with DeadlineExceeded. Default: limits.callTimeoutMsDefault. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

export interface StreamOptions {
  /** How many unread items the peer may send. Default: limits.streamCreditItemsDefault. */
  readonly credit?: number
  readonly signal?: AbortSignal
}

/** A typed reference to an actor, by name. */
export interface ActorRef<P extends Protocol> {
  readonly name: string
  /** Sends a request. The promise always settles. It rejects with a CodedError that has the peer's code or a KernelErrorCode. */
  call<M extends keyof P['calls'] & string>(
    method: M,
    params: P['calls'][M]['params'],
    options?: CallOptions,
  ): Promise<P['calls'][M]['result']>
  /** Sends a one-way message. If the peer is dead or its mailbox is full, the message becomes a dead letter. */
  cast<M extends keyof P['casts'] & string>(method: M, params: P['casts'][M]): void
  /** Opens a stream. If opening fails, the stream closes with the error. */
  stream<M extends keyof P['streams'] & string>(
    method: M,
    params: P['streams'][M]['params'],
    options?: StreamOptions,
  ): Stream<P['streams'][M]['down'], P['streams'][M]['up']>
}
