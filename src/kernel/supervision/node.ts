/** The types shared by the worker and supervisor nodes of a supervision tree, and the events that they emit. */
import type { Clock } from '../../base/clock.js'
import type { Random } from '../../base/random.js'
import type { SupervisorRequest } from '../context.js'
import type { ExitReason, Host } from '../host.js'
import type { ChildSpec } from './child-spec.js'

/**
 * - waiting: not started yet.
 * - stopped: exited normally and will not be restarted.
 * - failed: exited abnormally and will not be restarted.
 * - degraded: its supervisor gave up on it, and retries it periodically.
 */
export type ChildState = 'waiting' | 'starting' | 'running' | 'backing-off' | 'stopping' | 'stopped' | 'failed' | 'degraded'

export interface SupervisionEvent {
  /** When it happened, in milliseconds since 1970. */
  readonly at: number
  /**
   * - 'escalated': a supervisor gave up and reported a failure to its parent.
   * - 'degraded': a supervisor gave up on one child. It retries the child after delayMs ('retrying'), until the child has run for one
   *   period or is restarted manually ('recovered').
   * - 'activated', 'dormant': an on-demand worker got or released its thread. Neither counts as a restart.
   */
  readonly type:
    | 'starting'
    | 'running'
    | 'activated'
    | 'dormant'
    | 'ended'
    | 'restarting'
    | 'escalated'
    | 'degraded'
    | 'retrying'
    | 'recovered'
    | 'stopped'
    | 'removed'
  /** The worker's or supervisor's name. */
  readonly name: string
  /** Which start of the worker it concerns, from 1. */
  readonly incarnation?: number
  /** The exit that led to the event. */
  readonly reason?: ExitReason
  /** For 'restarting' and 'degraded': the time until the next start. */
  readonly delayMs?: number
  /** For 'degraded', 'retrying' and 'recovered': the supervisor that gave up. */
  readonly supervisor?: string
}

/** The status of a child that its supervisor gave up on. */
export interface Degradation {
  /** Wall time at which the supervisor first gave up. */
  readonly since: number
  /** Why the supervisor gave up. */
  readonly reason: string
  /** How often it has retried the child since. */
  readonly retries: number
}

/** A snapshot of one node of the tree. */
export interface TreeNode {
  readonly name: string
  readonly type: 'worker' | 'supervisor'
  readonly role?: string
  /** A supervisor is 'degraded' if it or any descendant is. */
  readonly state: ChildState
  readonly incarnation: number
  readonly restarts: number
  /** It is 'running', but has no thread until it has work. */
  readonly dormant?: boolean
  readonly lastExit?: ExitReason
  /** Set from when its supervisor gives up on it until it has recovered. */
  readonly degraded?: Degradation
  readonly children: readonly TreeNode[]
}

/** The dependencies shared by all nodes of a tree. */
export interface TreeEnvironment {
  readonly host: Host
  readonly clock: Clock
  readonly random: Random
  readonly request: (request: SupervisorRequest) => void
  readonly emit: (event: SupervisionEvent) => void
}

/** A supervisor's interface to one child. */
export interface ChildNode {
  readonly spec: ChildSpec
  state: ChildState
  /** Starts the child. Resolves when it first becomes ready, however many incarnations that takes, or when it will stay down. */
  start(): Promise<void>
  /** Stops the child within its shutdown timeout. Resolves immediately if it is not running. Idempotent. */
  stop(): Promise<void>
  /** Resolves the promise that start() returned, even if the child is not ready. */
  settle(): void
  tree(): TreeNode
}

/** Whether a node is starting, running or stopping. */
export function isLive({ state }: { readonly state: ChildState }): boolean {
  return state === 'starting' || state === 'running' || state === 'stopping'
}
