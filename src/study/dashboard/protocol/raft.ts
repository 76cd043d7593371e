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

/** A paused leader still believes that it leads, so only the highest term counts. */
export function leaderOf<T extends Pick<Replica, 'responds' | 'status'>>(replicas: readonly T[]): T | undefined {
  const term = Math.max(...replicas.map(({ status }) => status?.term ?? 0))
  return replicas.find(({ responds, status }) => responds && status?.role === 'leader' && status.term === term)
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
