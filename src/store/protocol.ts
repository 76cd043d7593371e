/**
 * The store's messages, which follow etcd's v3 key-value API. Keys are strings, ordered by their UTF-8 bytes, and values are bytes. Each
 * writing transaction creates one revision, shared by all the keys that it changes, unless it sets `revisionPerKey`.
 *
 * Any replica accepts any call. A follower forwards writes to the leader and confirms linearizable reads with it, so a client only needs to
 * find one running replica.
 */
import { isOutcomeUnknown, type Protocol } from '../kernel/protocol.js'

export { gapAround, gapRevisionsMin, type RevisionGap } from './mvcc/revision-gaps.js'

/** One key at one revision (etcd mvccpb.KeyValue). */
export interface KeyValue {
  readonly key: string
  readonly value: Uint8Array
  /** The revision at which the key was last created. */
  readonly createRevision: number
  /** The revision of its last modification. */
  readonly modRevision: number
  /** 1 at creation, and incremented by each write. */
  readonly version: number
  /** 0, or the lease the key is attached to. */
  readonly lease: number
}

/** The half-open range [key, end). Without `end`, it selects only `key`. An `end` of '\0' means no upper bound. */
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
  /** Stops scanning once the page is full, so `count` may be too low. Has no effect on sorted, filtered or count-only reads. */
  readonly skipCount?: boolean
  /** Default: by key, ascending. `limit` applies after sorting. */
  readonly sort?: RangeSort | undefined
  /** Filters by revision. As in etcd, `count` still includes the items that are filtered out. */
  readonly minModRevision?: number
  readonly maxModRevision?: number
  readonly minCreateRevision?: number
  readonly maxCreateRevision?: number
  /** Read the replica's local state, which may be stale. By default, reads are linearizable. */
  readonly serializable?: boolean
}

/** A sort order. Ties keep their key order. */
export interface RangeSort {
  readonly by: 'key' | 'version' | 'createRevision' | 'modRevision' | 'value'
  readonly descending?: boolean
}

export interface RangeResult {
  /** The store's current revision, which may differ from the revision that was read. */
  readonly revision: number
  readonly items: readonly KeyValue[]
  /** Whether items were omitted, because of `limit` or the 4 MiB response limit. StoreClient.range pages through the latter. */
  readonly more: boolean
  /** The number of keys in the whole range, regardless of `limit`. */
  readonly count: number
}

/**
 * A condition on one key. An absent key has version, createRevision and modRevision 0, and comparing its value fails for every operator
 * (etcd's applyCompare).
 */
export interface Compare {
  readonly key: string
  readonly target: 'version' | 'createRevision' | 'modRevision' | 'value'
  readonly is: '=' | '!=' | '<' | '>'
  readonly value: number | Uint8Array
}

/** A condition that must hold for every key of a range, and may also test the lease. An empty range is treated as an absent key. */
export interface RangeCompare extends Range {
  readonly target: Compare['target'] | 'lease'
  readonly is: Compare['is']
  readonly value: Compare['value']
}

export interface PutParams {
  readonly key: string
  readonly value: Uint8Array
  /** The lease to attach the key to, or 0 for none. An unknown lease fails with code 'LeaseNotFound'. */
  readonly lease?: number
  readonly previous?: boolean
  /** Keep the key's current value or lease. Fails with code 'KeyNotFound' if the key is absent. */
  readonly ignoreValue?: boolean
  readonly ignoreLease?: boolean
}

export type Operation =
  | ({ readonly type: 'put' } & PutParams)
  | ({ readonly type: 'delete'; readonly previous?: boolean } & Range)
  | ({ readonly type: 'range' } & RangeParams)

/** An atomic transaction (etcd's Txn): runs `success` if all comparisons hold, and otherwise `failure`. */
export interface TxnParams {
  readonly compare: readonly Compare[]
  readonly success: readonly Operation[]
  readonly failure: readonly Operation[]
  /**
   * Gives each changed key its own revision, in the order of the operations. The result has the last one. No other write comes between
   * them, and no linearizable read sees only some. An external etcd has no such option, and uses one revision.
   */
  readonly revisionPerKey?: boolean
}

/** A transaction that may contain others. All comparisons are evaluated before the first write, and all writes share one revision. */
export interface NestedTxn {
  readonly compare: readonly RangeCompare[]
  readonly success: readonly NestedOperation[]
  readonly failure: readonly NestedOperation[]
  /** As in TxnParams. It is read only from the outermost transaction. */
  readonly revisionPerKey?: boolean
}

export type NestedOperation = Operation | ({ readonly type: 'txn' } & NestedTxn)

export type OperationResult =
  | { readonly type: 'put'; readonly previous?: KeyValue }
  | { readonly type: 'delete'; readonly deleted: number; readonly previous: readonly KeyValue[] }
  | ({ readonly type: 'range' } & RangeResult)

export interface TxnResult {
  readonly succeeded: boolean
  /** The revision that the transaction created, or the store's current revision if it wrote nothing. */
  readonly revision: number
  readonly results: readonly OperationResult[]
}

/** The identity of one write (sessions.ts). */
export interface WriteId {
  readonly session: number
  /** Increases with each write of the session. */
  readonly sequence: number
  /** The lowest sequence number whose outcome the client is still waiting for. The store forgets the earlier ones. */
  readonly oldestPending: number
}

/** What the store remembers of a write with an identity. */
export type AppliedWrite = Pick<TxnResult, 'succeeded' | 'revision'>

export interface NestedTxnResult {
  readonly succeeded: boolean
  readonly revision: number
  readonly results: readonly NestedResult[]
}

export type NestedResult = OperationResult | ({ readonly type: 'txn' } & NestedTxnResult)

export interface WatchParams extends Range {
  /** The first revision to report. If 0 or absent, only changes after the watch opens are reported. */
  readonly startRevision?: number
  /** Also send the value before each change. */
  readonly previous?: boolean
  /** Event types to filter out. */
  readonly without?: readonly StoreEvent['type'][]
}

/** One change. For 'delete' the value is empty and modRevision is the revision of the deletion. */
export interface StoreEvent {
  readonly type: 'put' | 'delete'
  readonly item: KeyValue
  readonly previous?: KeyValue
}

/**
 * One message of a watch. As in etcd, events arrive in revision order, without gaps or duplicates, and a revision is never split across
 * items. `revision` is the watch's position, so an item without events is a progress notification. The first item is sent immediately, to
 * confirm that the watch is open. A watch from a compacted revision ends with code 'Compacted' and details {compactRevision}. For a
 * revision that a restore skipped, the details also have the `gap` (mvcc/revision-gaps.ts).
 */
export interface WatchItem {
  readonly revision: number
  readonly events: readonly StoreEvent[]
}

export interface ReplicaStatus {
  /** Its Raft member id. */
  readonly id: number
  /** Such as 'store-1'. */
  readonly name: string
  /** 'learner' is a non-voting member, or one that has not yet learned of its promotion. */
  readonly role: 'leader' | 'follower' | 'candidate' | 'pre-candidate' | 'learner'
  /** The latest Raft term that it knows. */
  readonly term: number
  /** The leader's member id, or 0 if it knows none. */
  readonly leader: number
  /** The index of the last log entry that it knows to be committed. */
  readonly commitIndex: number
  /** The index of the last log entry that it has applied. */
  readonly appliedIndex: number
  /** The index of the last entry in its log. */
  readonly lastIndex: number
  /** The latest revision of its keys. */
  readonly revision: number
  /** The revision before which history has been discarded. */
  readonly compactRevision: number
  /** The number of live keys. */
  readonly keys: number
  /** The sum of the checksums of all live keys at appliedIndex. Equal on replicas at the same index. */
  readonly hash: number
  /** The size of all retained versions, which the quota limits. */
  readonly bytes: number
  /** The number of leases. */
  readonly leases: number
  /** The alarms that are raised. */
  readonly alarms: readonly Alarm[]
  /** Set while it is not keeping up with a majority. It then serves no linearizable reads, writes or watches. */
  readonly stalled?: boolean
}

/** The sender's tick count, the last one that it got from the receiver, and its commit index if it is the leader (stall-detector.ts). */
export type Stamp = readonly [tick: number, echo: number, commit?: number]

/** A replica's role and leader after a change of either. */
export interface RoleChange extends Pick<ReplicaStatus, 'role' | 'term' | 'leader'> {
  readonly at: number
}

/** The fields that inspection adds to a replica's status. */
export interface RaftDetails {
  /** The member it voted for in this term, or 0. */
  readonly vote: number
  /** The terms of its last log entries, up to lastIndex. */
  readonly logTerms: readonly number[]
  readonly changes: readonly RoleChange[]
}

/** A request for a lease. When the lease expires, the keys attached to it are deleted. */
export interface LeaseGrant {
  /** 0 lets the store choose an id. */
  readonly id: number
  /** In seconds. Raised to a minimum that outlasts an election. */
  readonly ttl: number
}

/** A lease's status, as the leader sees it. */
export interface LeaseTimes {
  readonly id: number
  /** Whole seconds left; -1 when there is no such lease. */
  readonly ttl: number
  readonly grantedTtl: number
  /** The attached keys, sorted. Empty unless requested. */
  readonly keys: readonly string[]
}

/** An error condition that persists until it is disarmed (etcd's Alarm). */
export interface Alarm {
  /** The replica that raised it. */
  readonly member: number
  /** 'noSpace': the quota is used up. 'corrupt': a replica's data is damaged. */
  readonly type: 'noSpace' | 'corrupt'
}

/** A hash of the keyspace up to `hashRevision`, equal on all replicas with the same compact revision (etcd's HashKV). */
export interface HashResult {
  readonly hash: number
  readonly hashRevision: number
  readonly compactRevision: number
  readonly revision: number
}

/** A Raft member and its replication progress. */
export interface MemberStatus {
  /** Its Raft member id. */
  readonly id: number
  /** The name of the replica that hosts it. */
  readonly name: string
  /** 'joint': it votes only until the current membership change completes. */
  readonly role: 'voter' | 'learner' | 'joint'
  /** Replication progress, which only the leader knows. */
  readonly matchIndex?: number
  /** Whether the leader has heard from it recently. */
  readonly active?: boolean
}

/** The store's error codes. */
export type StoreErrorCode =
  /** Failed: no leader was found in time. Nothing was written. */
  | 'NoLeader'
  /** Unknown: the write may or may not have been applied, typically because the leader changed. */
  | 'LeaderChanged'
  /** Failed: the write with this identity has changed nothing, and never will. */
  | 'NotApplied'
  /** The store has forgotten this identity. It refuses such a write, and cannot tell whether an earlier copy was applied. */
  | 'SessionExpired'
  /** The revision is below the compact revision. */
  | 'Compacted'
  /** The revision has not been reached yet. */
  | 'FutureRevision'
  /** A malformed or oversized request. */
  | 'InvalidRequest'
  /** The lease does not exist or has expired. */
  | 'LeaseNotFound'
  /** A lease with this id already exists. */
  | 'LeaseExists'
  /** ignoreValue or ignoreLease was used on an absent key. */
  | 'KeyNotFound'
  /** The quota is exhausted. Writes that need space fail until space is freed and the alarm is disarmed. */
  | 'NoSpace'
  /** An error from users and roles (auth/auth.ts). */
  | 'AuthRefused'
  /** Failed: this replica is not the leader. */
  | 'NotLeader'
  /** The membership change is not allowed. details.reason says why. */
  | 'MemberRefused'

/** The protocol of a store replica. Raft messages travel between replicas as casts. */
export interface StoreProtocol extends Protocol {
  calls: {
    range: { params: RangeParams; result: RangeResult }
    txn: { params: TxnParams & { readonly id?: WriteId }; result: TxnResult }
    /** Returns a new session for the identities of writes, or 0 if the store is an external etcd. */
    openSession: { params: Record<string, never>; result: { readonly session: number } }
    /** Returns the outcome of a write, or cancels it and rejects with 'NotApplied'. Rejects with 'SessionExpired' if that is unknown. */
    resolveWrite: { params: WriteId; result: AppliedWrite }
    /** Returns a linearizable revision: every write acknowledged before the call is at or below it. */
    readRevision: { params: Record<string, never>; result: { revision: number } }
    compact: { params: { revision: number }; result: { revision: number } }
    /** Rejects with 'LeaseExists'. */
    leaseGrant: { params: LeaseGrant; result: { readonly id: number; readonly ttl: number; readonly revision: number } }
    /** Revokes a lease and deletes its keys in one revision. Rejects with 'LeaseNotFound'. */
    leaseRevoke: { params: { readonly id: number }; result: { readonly revision: number } }
    /** Renews a lease. `ttl` is -1 for an unknown lease. With `local`, a follower rejects with 'NotLeader' instead of forwarding. */
    leaseKeepAlive: {
      params: { readonly id: number; readonly local?: boolean }
      result: { readonly ttl: number; readonly revision: number }
    }
    leaseTimeToLive: { params: { readonly id: number; readonly keys?: boolean; readonly local?: boolean }; result: LeaseTimes }
    leases: { params: Record<string, never>; result: { readonly ids: readonly number[] } }
    /**
     * Lists, raises or disarms alarms. An absent `member` (or 0) or `type` matches all. Returns the alarms that changed, or all for 'get'.
     */
    alarm: {
      params: { readonly action: 'get' | 'raise' | 'disarm'; readonly member?: number; readonly type?: Alarm['type'] }
      result: { readonly alarms: readonly Alarm[] }
    }
    /** Hashes this replica's keyspace at a revision, by default the newest. Rejects with 'Compacted' or 'FutureRevision'. */
    hash: { params: { readonly revision?: number }; result: HashResult }
    status: { params: Record<string, never>; result: ReplicaStatus }
    /** Lists the members, as the leader sees them. */
    members: { params: Record<string, never>; result: { readonly members: readonly MemberStatus[] } }
    /**
     * Removes a replica's member, adds the replica back as a new member, or promotes its learner to voter. Resolves with the member id once
     * the change is applied. Rejects with 'MemberRefused', or with 'LeaderChanged' if the outcome is unknown.
     */
    changeMember: {
      params: { readonly action: 'add' | 'remove' | 'promote'; readonly name: string }
      result: { readonly id: number }
    }
    /** Schedules a snapshot of this replica, after which the log before it is dropped. */
    defragment: { params: Record<string, never>; result: { readonly walBytes: number } }
    transferLeadership: { params: { to?: number }; result: Record<string, never> }
  }
  casts: {
    /** A batch of PeerMessages (peer-message.ts). */
    raft: { readonly messages: readonly unknown[]; readonly stamp?: Stamp }
  }
  streams: {
    watch: { params: WatchParams; down: WatchItem; up: never }
    /**
     * `backup` streams a linearizable snapshot of the current state, in the snapshot file format.
     * `snapshot` is for replicas: it streams the stored snapshot at a Raft index, from byte offset `begin` (see snapshots.ts).
     */
    backup: { params: Record<string, never>; down: Uint8Array; up: never }
    snapshot: { params: { readonly index: number; readonly begin?: number }; down: Uint8Array; up: never }
  }
}

/** Whether the request definitely had no effect, so that it can be sent to another replica. */
export function hadNoEffect(code: string | undefined): boolean {
  const refusal: StoreErrorCode = 'NoLeader'
  return code === refusal || code === 'ActorNotRunning' || code === 'Overloaded'
}

/** Whether the request may have taken effect. */
export function isUnknown(code: string | undefined): boolean {
  const unknown: StoreErrorCode = 'LeaderChanged'
  return code === unknown || isOutcomeUnknown(code)
}

/** Whether the replica failed, so that a call that is safe to repeat can go to another. */
export const isReplicaFailure = (code: string | undefined): boolean => hadNoEffect(code) || isUnknown(code)
