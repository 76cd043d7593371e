/** Where the operator's processes run: on this machine (command-host.ts) or in pods (pod-host.ts). */
import type { ApiFrame, ApiRequest } from '../../../kubernetes/apiserver/protocol.js'
import type { ProcessOptions, RunningProcess } from '../ports.js'

/** Handles one API request of a replica. `user` is the identity to act as; without it, the actor's own is used. */
export type ServeReplica = (replica: number, user: string | undefined, raw: ApiRequest, signal: AbortSignal) => AsyncIterable<ApiFrame>

/** Replicas are numbered from 0. */
export interface OperatorHost {
  readonly replicas: number
  open(serve: ServeReplica): Promise<void>
  /** Resolves with a process that has not been served any request. */
  start(replica: number, onOutput: ProcessOptions['onOutput'], signal: AbortSignal): Promise<RunningProcess>
  disconnect(replica: number): void
  /** Whether the replica's webhooks accept connections. True if it has none. */
  isServing(replica: number): boolean
  /** Resolves when the cluster can be reset after all replicas were killed. */
  untilStopped?(): Promise<void>
  close(): void
}
