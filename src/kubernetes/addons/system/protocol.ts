/** The messages between the system add-on and the main thread, which has the supervisor. */

import type { ExitReason } from '../../../kernel/host.js'
import type { Protocol } from '../../../kernel/protocol.js'
import type { ChildState } from '../../../kernel/supervision/supervisor.js'
import type { ControllerProtocol } from '../../controllers/framework/activation/idle.js'

export const systemActorName = 'system-addon'

/** A run of an actor that has ended. Times are in milliseconds since the Unix epoch. */
export interface EndedRun extends Pick<ExitReason, 'type' | 'message'> {
  readonly startedAt: number
  readonly finishedAt: number
}

export interface ActorReport {
  readonly name: string
  readonly role: string
  /** A dormant actor, which has no thread until it gets work, is reported as 'running'. */
  readonly state: ChildState
  readonly restarts: number
  readonly startedAt: number
  readonly last?: EndedRun | undefined
  /** Why the actor cannot do its work, although it is running. */
  readonly problem?: string | undefined
  /** Set only for a kubelet: the node that it manages. */
  readonly node?: { readonly name: string; readonly ip: string | undefined; readonly isKwok: boolean } | undefined
}

/** Served by the `cluster` actor. */
export interface ActorReportsProtocol extends Protocol {
  calls: Record<never, never>
  casts: Record<never, never>
  streams: {
    /** The current state of the actors that have pods, and of the kubelets, in pages and in the order of the supervision tree. */
    actors: { params: Record<string, never>; down: readonly ActorReport[]; up: never }
  }
}

export interface SystemProtocol extends ControllerProtocol {
  casts: {
    /** Sent by the main thread when any ActorReport has changed. */
    changed: Record<string, never>
  }
}
