import type { RaftDetails, ReplicaStatus } from '../../../store/protocol.js'
import type { NoParams } from './api.js'

export interface Replica {
  readonly name: string
  /** If not, `status` is the last known one. */
  readonly responds: boolean
  readonly status: (ReplicaStatus & RaftDetails) | undefined
  /** Messages per second, by sender. */
  readonly inflow: Readonly<Record<string, number>>
}

export interface RaftEvent {
  readonly at: number
  readonly replica: string
  readonly role: ReplicaStatus['role'] | 'down'
  readonly term?: number
  readonly text: string
}

export interface RaftState {
  readonly replicas: readonly Replica[]
  /** Newest first. */
  readonly events: readonly RaftEvent[]
}

export interface RaftApi {
  calls: { transferLeadership: { params: { to: string }; result: undefined } }
  streams: { state: { params: NoParams; item: RaftState } }
}
