import type { ExitReason } from '../../../kernel/host.js'
import type { ChildState } from '../../../kernel/supervision/node.js'
import type { NoParams } from './api.js'

export interface Sample {
  readonly at: number
  /** Event loop utilization, 0 to 1. */
  readonly load: number | null
  readonly heapBytes: number | null
  readonly mailbox: number | null
  /** Messages handled per second. */
  readonly rate: number | null
}

/** A supervisor or an actor. */
export interface ActorNode {
  readonly name: string
  /** Absent for a supervisor. */
  readonly role?: string | undefined
  readonly state: ChildState | 'dormant' | 'unresponsive'
  readonly restarts: number
  /** Whether it is the store's Raft leader. */
  readonly isLeader?: boolean
  readonly sample?: Sample | undefined
  /** Messages per second, by sender. */
  readonly inflow?: Readonly<Record<string, number>> | undefined
  readonly problems?: readonly string[] | undefined
  readonly children: readonly ActorNode[]
}

/** The leaves of a supervision tree. */
export function actorsIn<T extends { readonly role?: string | undefined; readonly children: readonly T[] }>(node: T): T[] {
  return node.role === undefined ? node.children.flatMap(actorsIn) : [node]
}

export interface ActorLogLine {
  readonly at: number
  readonly level: string
  readonly message: string
}

export type ActorAction = 'kill' | 'hang' | 'pause' | 'partition' | 'restart'

type Named = { readonly name: string }

export interface ActorsApi {
  calls: {
    /** A partition separates the actor from `peer`, by default from all actors that are not dormant. */
    act: { params: Named & { action: ActorAction; peer?: string }; result: undefined }
    samples: { params: Named; result: readonly Sample[] }
    logs: { params: Named; result: readonly ActorLogLine[] }
    lastCrash: { params: Named; result: Pick<ExitReason, 'type' | 'message' | 'stack' | 'trace'> | null }
  }
  streams: { tree: { params: NoParams; item: ActorNode } }
}
