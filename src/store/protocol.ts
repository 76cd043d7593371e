/**
 * What a store replica can be asked: etcd's v3 key-value semantics as messages. Keys are strings in byte order of their
 * UTF-8 form; values are bytes. Revisions are integers; one revision per write transaction, shared by all its keys.
 *
 * Any replica takes any call: a follower forwards writes and linearizable reads to the leader by itself, so a client
 * need only find one replica that runs.
 */
import type { Protocol } from '../kernel/protocol.js'

/** One key at one revision (etcd mvccpb.KeyValue). */
export interface KeyValue {
  readonly key: string
  readonly value: Uint8Array
  /** Revision of the write that made the key, since it was last absent. */
  readonly createRevision: number
  /** Revision of the write that gave it this value. */
  readonly modRevision: number
  /** 1 at creation, one more for each write since. */
  readonly version: number
  /** 0, or the lease the key is attached to. */
  readonly lease: number
}

/** Keys from `key` (included) to `end` (excluded); without `end` just `key`; `end: '\0'` means to the last key. */
export interface Range {
  readonly key: string
  readonly end?: string | undefined
}

export interface RangeParams extends Range {
  /** 0 or absent: the newest revision. */
  readonly revision?: number
  readonly limit?: number
  readonly keysOnly?: boolean
  readonly countOnly?: boolean
  /** Order of the items; without it by key, ascending. `limit` cuts what is sorted. */
  readonly sort?: RangeSort | undefined
  /** Only items whose revisions lie within; `count` counts the others all the same (as etcd does). */
  readonly minModRevision?: number
  readonly maxModRevision?: number
  readonly minCreateRevision?: number
  readonly maxCreateRevision?: number
  /** Without it the read is linearizable; with it the replica answers from what it has applied. */
  readonly serializable?: boolean
}

/** What items are sorted by; equal ones stay in order of their keys. */
export interface RangeSort {
  readonly by: 'key' | 'version' | 'createRevision' | 'modRevision' | 'value'
  readonly descending?: boolean
}

export interface RangeResult {
  /** The store's revision when the answer was made (not the revision read at). */
  readonly revision: number
  readonly items: readonly KeyValue[]
  /** Whether keys were cut off, by `limit` or because an answer holds 4 MiB at most; StoreClient.range joins the latter. */
  readonly more: boolean
  /** Keys in the whole range, whatever the limit. */
  readonly count: number
}

/**
 * A condition on one key. An absent key has version, createRevision and modRevision 0; a comparison with its value fails,
 * whatever the operator (etcd's applyCompare).
 */
export interface Compare {
  readonly key: string
  readonly target: 'version' | 'createRevision' | 'modRevision' | 'value'
  readonly is: '=' | '!=' | '<' | '>'
  readonly value: number | Uint8Array
}

/** A condition on every key of a range, or on the lease; that of an empty range is as that of an absent key. */
export interface RangeCompare extends Range {
  readonly target: Compare['target'] | 'lease'
  readonly is: Compare['is']
  readonly value: Compare['value']
}

export interface PutParams {
  readonly key: string
  readonly value: Uint8Array
  /** The lease that the key lives by; 0 or absent: none. Code 'LeaseNotFound' when there is no such lease. */
  readonly lease?: number
  readonly previous?: boolean
  /** Keep the value, or the lease, that the key has. Code 'KeyNotFound' when it is absent. */
  readonly ignoreValue?: boolean
  readonly ignoreLease?: boolean
}

export type Operation =
  | ({ readonly type: 'put' } & PutParams)
  | ({ readonly type: 'delete'; readonly previous?: boolean } & Range)
  | ({ readonly type: 'range' } & RangeParams)

/** compare / then / else, applied as one (etcd Txn). */
export interface TxnParams {
  readonly compare: readonly Compare[]
  readonly success: readonly Operation[]
  readonly failure: readonly Operation[]
}

/** A transaction that may have others in it: all compares are decided before anything is written, and all is one revision. */
export interface NestedTxn {
  readonly compare: readonly RangeCompare[]
  readonly success: readonly NestedOperation[]
  readonly failure: readonly NestedOperation[]
}

export type NestedOperation = Operation | ({ readonly type: 'txn' } & NestedTxn)

export type OperationResult =
  | { readonly type: 'put'; readonly previous?: KeyValue }
  | { readonly type: 'delete'; readonly deleted: number; readonly previous: readonly KeyValue[] }
  | ({ readonly type: 'range' } & RangeResult)

export interface TxnResult {
  readonly succeeded: boolean
  /** The revision of this transaction; of the store, when it wrote nothing. */
  readonly revision: number
  readonly results: readonly OperationResult[]
}

export interface NestedTxnResult {
  readonly succeeded: boolean
  readonly revision: number
  readonly results: readonly NestedResult[]
}

export type NestedResult = OperationResult | ({ readonly type: 'txn' } & NestedTxnResult)

export interface WatchParams extends Range {
  /** First revision to report; 0 or absent: only what comes after the watch was opened. */
  readonly startRevision?: number
  /** Also send the value before each change. */
  readonly previous?: boolean
  /** Kinds of change that are not wanted. */
  readonly without?: readonly StoreEvent['type'][]
}

/** One change. For 'delete' the value is empty and modRevision is the revision of the deletion. */
export interface StoreEvent {
  readonly type: 'put' | 'delete'
  readonly item: KeyValue
  readonly previous?: KeyValue
}

/**
 * What a watch sends. Events come in order of revision, never split within one revision, none twice, none left out
 * (etcd's watch guarantees). `revision` is what the watch has reached: with no events it is progress. The first item
 * of every watch is sent at once and tells that it is open. A watch from a compacted revision ends with code
 * 'Compacted' and details {compactRevision}.
 */
export interface WatchItem {
  readonly revision: number
  readonly events: readonly StoreEvent[]
}

export interface ReplicaStatus {
  readonly id: number
  readonly name: string
  /** A learner follows without a vote, or does not know yet that it has one. */
  readonly role: 'leader' | 'follower' | 'candidate' | 'pre-candidate' | 'learner'
  readonly term: number
  readonly leader: number
  readonly commitIndex: number
  readonly appliedIndex: number
  readonly lastIndex: number
  readonly revision: number
  readonly compactRevision: number
  readonly keys: number
  /** Sum of the CRC-32Cs of all live keys and values at appliedIndex; equal on replicas at the same index. */
  readonly hash: number
  /** Keys and values of all versions that are kept, in bytes; what the quota is about. */
  readonly bytes: number
  readonly leases: number
  readonly alarms: readonly Alarm[]
}

/** A replica's role and leader after either has changed. */
export interface RoleChange extends Pick<ReplicaStatus, 'role' | 'term' | 'leader'> {
  readonly at: number
}

/** What inspection of a replica adds to its status. */
export interface RaftDetails {
  /** The member it voted for in this term, or 0. */
  readonly vote: number
  /** The terms of its last log entries, up to lastIndex. */
  readonly logTerms: readonly number[]
  readonly changes: readonly RoleChange[]
}

/** A time to live that keys are attached to; when it has passed the keys are deleted. */
export interface LeaseGrant {
  /** 0: the store chooses one. */
  readonly id: number
  /** Seconds; raised to what an election needs. */
  readonly ttl: number
}

/** A lease as its keeper knows it. */
export interface LeaseTimes {
  readonly id: number
  /** Whole seconds left; -1 when there is no such lease. */
  readonly ttl: number
  readonly grantedTtl: number
  /** In order; empty unless asked for. */
  readonly keys: readonly string[]
}

/** Something that stays wrong until somebody says that it is not any more (etcd Alarm). */
export interface Alarm {
  /** The replica that raised it. */
  readonly member: number
  readonly type: 'noSpace' | 'corrupt'
}

/** The hash of what reads at `hashRevision` see, equal on all replicas with the same compact revision (etcd HashKV). */
export interface HashResult {
  readonly hash: number
  readonly hashRevision: number
  readonly compactRevision: number
  readonly revision: number
}

/** One of Raft's members, and how far it is. */
export interface MemberStatus {
  readonly id: number
  /** The replica that it stands at. */
  readonly name: string
  /** 'joint': its vote counts until a change that is under way is over. */
  readonly role: 'voter' | 'learner' | 'joint'
  /** As the leader knows it; absent elsewhere. */
  readonly matchIndex?: number
  readonly active?: boolean
}

/** Codes of the store's own answers. */
export type StoreErrorCode =
  /** failed: no leader was known long enough; nothing was written. */
  | 'NoLeader'
  /** unknown: the leader changed while a write was under way. */
  | 'LeaderChanged'
  /** The revision is below the compact revision. */
  | 'Compacted'
  /** The revision has not been reached yet. */
  | 'FutureRevision'
  /** A malformed or oversized request. */
  | 'InvalidRequest'
  /** There is no such lease, or not any more. */
  | 'LeaseNotFound'
  /** A lease of this id is there already. */
  | 'LeaseExists'
  /** ignoreValue or ignoreLease of a key that is absent. */
  | 'KeyNotFound'
  /** The quota is used up; nothing is written until space was made and the alarm disarmed. */
  | 'NoSpace'
  /** An answer of the users and roles (mvcc/auth.ts); details.reason names it. */
  | 'AuthRefused'
  /** failed: this replica does not lead. */
  | 'NotLeader'
  /** A change of the members that is not possible; details.reason names it. */
  | 'MemberRefused'

/** A store replica. Raft's own messages travel as casts between replicas. */
export interface StoreProtocol extends Protocol {
  calls: {
    range: { params: RangeParams; result: RangeResult }
    txn: { params: TxnParams; result: TxnResult }
    /** The store's revision, linearizable: every write acknowledged before the call is at or below it. */
    readRevision: { params: Record<string, never>; result: { revision: number } }
    compact: { params: { revision: number }; result: { revision: number } }
    /** Rejects with 'LeaseExists'. */
    leaseGrant: { params: LeaseGrant; result: { readonly id: number; readonly ttl: number; readonly revision: number } }
    /** Ends a lease and deletes its keys as one revision. Rejects with 'LeaseNotFound'. */
    leaseRevoke: { params: { readonly id: number }; result: { readonly revision: number } }
    /** Gives a lease its whole time again; `ttl` -1 when there is no such lease. `local`: only if this replica leads, else 'NotLeader'. */
    leaseKeepAlive: {
      params: { readonly id: number; readonly local?: boolean }
      result: { readonly ttl: number; readonly revision: number }
    }
    leaseTimeToLive: { params: { readonly id: number; readonly keys?: boolean; readonly local?: boolean }; result: LeaseTimes }
    leases: { params: Record<string, never>; result: { readonly ids: readonly number[] } }
    /** Raises or disarms alarms; of all members and types where 0 or absent. Resolves with those it changed, or with all for 'get'. */
    alarm: {
      params: { readonly action: 'get' | 'raise' | 'disarm'; readonly member?: number; readonly type?: Alarm['type'] }
      result: { readonly alarms: readonly Alarm[] }
    }
    /** The hash of this replica at a revision; 0 or absent: its newest. Codes 'Compacted' and 'FutureRevision'. */
    hash: { params: { readonly revision?: number }; result: HashResult }
    status: { params: Record<string, never>; result: ReplicaStatus }
    /** The members as the leader knows them. */
    members: { params: Record<string, never>; result: { readonly members: readonly MemberStatus[] } }
    /**
     * Removes the member at a replica for good, takes the replica in again as a new member, or makes a learner a voter. Resolves with the member when it
     * has come about. Rejects with 'MemberRefused', and with 'NoLeader' when it cannot be told.
     */
    changeMember: {
      params: { readonly action: 'add' | 'remove' | 'promote'; readonly name: string }
      result: { readonly id: number }
    }
    /** Makes the log short: a snapshot of this replica is taken soon, and what is before it given up. */
    defragment: { params: Record<string, never>; result: { readonly walBytes: number } }
    transferLeadership: { params: { to?: number }; result: Record<string, never> }
  }
  casts: {
    /** Encoded Raft messages, see store/replica. */
    raft: { readonly messages: readonly unknown[] }
  }
  streams: {
    watch: { params: WatchParams; down: WatchItem; up: never }
    /** Between replicas: the bytes of a stored snapshot at this Raft index, from byte `begin` on (default 0), see store/snapshots. */
    /** A snapshot of the state as it is, linearizable, in the form of a snapshot file. */
    backup: { params: Record<string, never>; down: Uint8Array; up: never }
    snapshot: { params: { readonly index: number; readonly begin?: number }; down: Uint8Array; up: never }
  }
}
