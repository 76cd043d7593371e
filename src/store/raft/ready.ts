/** Ready is a batch of work for the caller of a RaftNode. Raft is safe only if the caller follows the order described in node.ts. */
import type { Entry, HardState, Message, NodeId, Role, Snapshot, StorageAppend, StorageApply } from './types.js'

/** State that need not be persisted. Callers use it to route requests and report status. */
export interface SoftState {
  /** The last known leader, or noNode. */
  readonly leader: NodeId
  readonly role: Role
}

/** The result of RaftNode.readIndex(). The read may be served once the state machine has applied `index`. */
export interface ReadState {
  readonly index: number
  readonly context: string
}

export interface Ready {
  /** Present only if it changed. */
  readonly softState?: SoftState
  /** Must be persisted. Present only if it changed. */
  readonly hardState?: HardState
  /** Must be persisted, after the snapshot if there is one. They replace all stored entries from the first new index on. */
  readonly entries: readonly Entry[]
  /** Must be persisted and loaded into the state machine. It replaces the whole log and all applied state. */
  readonly snapshot?: Snapshot
  /** Must be applied in order. 'config' entries go to RaftNode.applyConfigChange(). */
  readonly committedEntries: readonly Entry[]
  /** May be sent at once, in parallel with the write. This includes the leader's appends and heartbeats (thesis, section 10.2.1). */
  readonly messages: readonly Message[]
  /** Responses that may be sent only after this Ready's hardState, entries and snapshot are durable. Empty with asyncStorageWrites. */
  readonly messagesAfterPersist: readonly Message[]
  readonly readStates: readonly ReadState[]
  /** The write must be synced before messagesAfterPersist are sent. False if only the commit index changed. */
  readonly mustSync: boolean
  /** With asyncStorageWrites, the request for the append thread. Absent if there is nothing to write or to acknowledge. */
  readonly append?: StorageAppend
  /** With asyncStorageWrites, the request for the apply thread. Absent if committedEntries is empty. */
  readonly apply?: StorageApply
}
