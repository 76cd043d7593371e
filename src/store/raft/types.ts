/**
 * Raft's data types: entries, hard state, snapshots and messages. All are plain data, so they can be sent between threads.
 *
 * In this folder, "paper" is Ongaro and Ousterhout's "In Search of an Understandable Consensus Algorithm", and "thesis" is Ongaro's
 * "Consensus: Bridging Theory and Practice".
 */

/** A member's id, an integer >= 1. Ids are never reused: a replica that lost its disk rejoins with a new one. */
export type NodeId = number

/** Stands for no member, as in no vote or no known leader. */
export const noNode: NodeId = 0

/** One record of the replicated log. A new leader's first entry is a 'normal' one with empty data, which the state machine ignores. */
export interface Entry {
  readonly term: number
  /** The position in the log, starting at 1. */
  readonly index: number
  /** A 'config' entry holds an encoded ConfigChange (membership.ts). The caller applies it with RaftNode.applyConfigChange(). */
  readonly type: 'normal' | 'config'
  readonly data: Uint8Array
}

/** The persistent state of the paper's figure 2, plus the commit index, which may safely be lost. */
export interface HardState {
  readonly term: number
  /** The member that this one voted for in `term`, or noNode. */
  readonly vote: NodeId
  readonly commit: number
}

/** The hard state of a member that has never run. */
export const emptyHardState: HardState = { term: 0, vote: noNode, commit: 0 }

/** The cluster's configuration, as stored in snapshots. All lists are sorted. */
export interface ConfState {
  /** In a joint configuration, only the incoming half. */
  readonly voters: readonly NodeId[]
  /** The outgoing half of a joint configuration, otherwise empty (thesis, section 4.3). */
  readonly votersOutgoing: readonly NodeId[]
  /** Members that receive the log but do not vote. */
  readonly learners: readonly NodeId[]
  /** Outgoing voters that become learners when the joint configuration ends. */
  readonly learnersNext: readonly NodeId[]
  /** The leader proposes to leave the joint configuration as soon as it has applied it. */
  readonly autoLeave: boolean
}

/** Creates a configuration that is not joint. */
export function confState(voters: readonly NodeId[], learners: readonly NodeId[] = []): ConfState {
  return { voters, votersOutgoing: [], learners, learnersNext: [], autoLeave: false }
}

/** The state machine's contents at `index`. It replaces the log up to that index. */
export interface Snapshot {
  readonly index: number
  readonly term: number
  readonly members: ConfState
  readonly data: Uint8Array
}

interface Envelope {
  readonly from: NodeId
  readonly to: NodeId
  /** The sender's term. In a preVote, the term in which it would campaign. 0 in forwarded proposals and reads. */
  readonly term: number
}

/**
 * The sender's last committed entry, carried by vote requests and responses. A receiver that has this entry commits it too. Without it,
 * members that disagree only on whether a membership change is committed could reject each other forever: they count different voters, and
 * those that know of the commit may no longer be allowed to campaign.
 */
interface CommitInfo {
  readonly commit: number
  readonly commitTerm: number
}

/** The paper's RequestVote (section 5.2). */
export interface Vote extends Envelope, CommitInfo {
  readonly type: 'vote'
  readonly lastIndex: number
  readonly lastTerm: number
  /** The leader requested this election, so leader stickiness does not apply (thesis, section 3.10). */
  readonly transfer: boolean
}

/** Asks whether a vote would be granted, without changing any member's term or vote (thesis, section 9.6). */
export interface PreVote extends Envelope, CommitInfo {
  readonly type: 'preVote'
  readonly lastIndex: number
  readonly lastTerm: number
  /** See Vote.transfer. */
  readonly transfer: boolean
}

export interface VoteResponse extends Envelope, CommitInfo {
  readonly type: 'voteResponse'
  readonly reject: boolean
}

/** `term` is the requested term if the pre-vote is granted, and the responder's own term if it is rejected. */
export interface PreVoteResponse extends Envelope, CommitInfo {
  readonly type: 'preVoteResponse'
  readonly reject: boolean
}

/** The paper's AppendEntries (section 5.3). The entries follow (prevIndex, prevTerm). Without entries, it is a probe or a commit update. */
export interface Append extends Envelope {
  readonly type: 'append'
  readonly prevIndex: number
  readonly prevTerm: number
  readonly entries: readonly Entry[]
  /** The leader's commit index. */
  readonly commit: number
}

/**
 * If accepted, `index` is the last index that is known to match. If rejected, `index` is the prevIndex that did not match, and (hintIndex,
 * hintTerm) is the last position where the logs may match. The hint skips a whole term in one round trip.
 */
export interface AppendResponse extends Envelope {
  readonly type: 'appendResponse'
  readonly index: number
  readonly reject: boolean
  readonly hintIndex: number
  readonly hintTerm: number
}

export interface Heartbeat extends Envelope {
  readonly type: 'heartbeat'
  /** The leader's commit index, capped at the receiver's match index. */
  readonly commit: number
  /** The sequence number of the leader's newest pending read, or 0. A response that echoes it confirms that read and all earlier ones. */
  readonly readSequence: number
}

export interface HeartbeatResponse extends Envelope {
  readonly type: 'heartbeatResponse'
  readonly readSequence: number
}

/** A snapshot for a follower that needs entries which the leader has compacted. The follower replies with an appendResponse. */
export interface InstallSnapshot extends Envelope {
  readonly type: 'snapshot'
  readonly snapshot: Snapshot
}

/** A read forwarded to the leader. */
interface ReadIndex extends Envelope {
  readonly type: 'readIndex'
  /** Identifies one read attempt at the sender. */
  readonly context: string
}

interface ReadIndexResponse extends Envelope {
  readonly type: 'readIndexResponse'
  readonly context: string
  /** The read is linearizable once the state machine has applied this index. */
  readonly index: number
}

/** Proposals forwarded to the leader, which ignores their term and index. */
interface Propose extends Envelope {
  readonly type: 'propose'
  readonly entries: readonly Entry[]
}

/** Asks the leader to transfer leadership to `transferee`. */
interface TransferLeader extends Envelope {
  readonly type: 'transferLeader'
  readonly transferee: NodeId
}

/** Tells the transferee to campaign without waiting for its election timeout. */
interface TimeoutNow extends Envelope {
  readonly type: 'timeoutNow'
}

/** All messages between members. */
export type Message =
  | Vote
  | VoteResponse
  | PreVote
  | PreVoteResponse
  | Append
  | AppendResponse
  | Heartbeat
  | HeartbeatResponse
  | InstallSnapshot
  | ReadIndex
  | ReadIndexResponse
  | Propose
  | TransferLeader
  | TimeoutNow

/** The id that messages use for the thread that writes this member's log. It is not a member. */
export const appendThread: NodeId = -1

/** The id that messages use for the thread that applies committed entries to the state machine. */
export const applyThread: NodeId = -2

/**
 * A request to the append thread. The thread persists the contents atomically and after all earlier requests. It then delivers each
 * response to its addressee, which may be this member. It is safe to lose responses in a crash.
 */
export interface StorageAppend extends Envelope {
  readonly type: 'storageAppend'
  /** They replace all stored entries from the first new index on. */
  readonly entries: readonly Entry[]
  readonly hardState?: HardState
  /** Replaces the whole log. Any entries follow it. */
  readonly snapshot?: Snapshot
  /** False if only the commit index changed. That may safely be lost, so the responses need not wait for a sync. */
  readonly mustSync: boolean
  readonly responses: readonly (Message | StorageAppendResponse)[]
}

/**
 * Reports that the log is durable up to (index, logTerm). `index` is 0 if the request covered no entries. `term` is the member's term at
 * the time of the request. The response counts only in that term, because pending requests of a later term may have replaced the entry and
 * then restored it.
 */
export interface StorageAppendResponse extends Envelope {
  readonly type: 'storageAppendResponse'
  readonly index: number
  readonly logTerm: number
  /** The index of the request's snapshot, which is now durable and loaded into the state machine. */
  readonly snapshotIndex?: number
}

/** A request to the apply thread. The thread applies the entries after those of all earlier requests, then delivers the responses. */
export interface StorageApply extends Envelope {
  readonly type: 'storageApply'
  readonly entries: readonly Entry[]
  readonly responses: readonly StorageApplyResponse[]
}

/** Reports that these entries are applied. */
export interface StorageApplyResponse extends Envelope {
  readonly type: 'storageApplyResponse'
  readonly entries: readonly Entry[]
}

/** Messages from a member's own append and apply threads. Other members never send them. */
export type StorageResponse = StorageAppendResponse | StorageApplyResponse

/** A preCandidate tests whether it could win an election before it disrupts the cluster with a new term. */
export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader'
