/**
 * The state of a Raft member, and its transitions between roles.
 *
 *   follower      Follows a leader, or waits for one                        becomeFollower
 *   preCandidate  Tests whether it could win, without entering a new term   becomePreCandidate
 *   candidate     Has voted for itself in a new term, and requests votes    becomeCandidate
 *   leader        Has won the election, and replicates its log              becomeLeader
 *
 * Invariants, of which checkRaft() asserts 2 to 6:
 * 1. The term never decreases, and a vote never changes within a term.
 * 2. `leader` is the member itself for a leader, and noNode for a candidate.
 * 3. A candidate or leader has voted for itself.
 * 4. `progress` has exactly one entry per member.
 * 5. Only a leader has a transferee.
 * 6. No entry has a term above the member's term.
 */
import { assert } from '../../base/assert.js'
import type { Random } from '../../base/random.js'
import type { RaftConfig } from './config.js'
import type { EntryId, RaftLog } from './log.js'
import { isJoint, memberIds } from './membership.js'
import { checkProgress, Progress } from './progress.js'
import type { ReadQueue } from './read-index.js'
import type { ReadState } from './ready.js'
import { type AppendResponse, type ConfState, type Message, type NodeId, noNode, type Role } from './types.js'

export interface RaftState {
  readonly config: RaftConfig
  readonly random: Random
  readonly log: RaftLog
  readonly id: NodeId
  term: number
  vote: NodeId
  role: Role
  leader: NodeId
  members: ConfState
  /**
   * Set while a snapshot waits to be loaded. `members` already holds the snapshot's configuration, so older 'config' entries that the
   * caller is still applying change this one instead.
   */
  membersBeforeSnapshot: ConfState | undefined
  /** One entry per member, including this one, sorted by id. Up to date only on the leader. */
  progress: ReadonlyMap<NodeId, Progress>
  /** The responses received in the current election. */
  votes: Map<NodeId, boolean>
  readonly reads: ReadQueue
  /** Output for the next Ready. */
  readStates: ReadState[]
  messages: Message[]
  messagesAfterPersist: Message[]
  /** Ticks since the last message from the leader. On the leader, ticks since the last quorum check. */
  electionElapsed: number
  heartbeatElapsed: number
  /** The current randomized election timeout, in ticks. See RaftOptions.electionTicks. */
  electionTimeout: number
  transferee: NodeId
  /** No further membership change may be proposed until this index is applied (thesis, section 4.1). */
  pendingConfigIndex: number
  uncommittedBytes: number
}

/** `leader` is noNode if the leader of `term` is unknown. */
export function becomeFollower(state: RaftState, term: number, leader: NodeId): void {
  reset(state, term)
  state.role = 'follower'
  state.leader = leader
}

/** Keeps the term and the vote, because a pre-vote changes no persistent state. */
export function becomePreCandidate(state: RaftState): void {
  assert(state.role !== 'leader', 'a leader must not campaign')
  state.role = 'preCandidate'
  state.votes = new Map()
  state.leader = noNode
}

/** Enters the next term and votes for itself. */
export function becomeCandidate(state: RaftState): void {
  assert(state.role !== 'leader', 'a leader must not campaign')
  reset(state, state.term + 1)
  state.role = 'candidate'
  state.vote = state.id
}

/** The caller must append the empty entry that lets earlier entries commit. */
export function becomeLeader(state: RaftState): void {
  assert(state.role !== 'follower', 'a follower must not become leader without an election')
  reset(state, state.term)
  state.role = 'leader'
  state.leader = state.id
  const own = state.progress.get(state.id)
  own?.becomeReplicate()
  if (own) own.recentActive = true
  // The log may hold an unapplied membership change. Assuming so is cheaper than scanning the log.
  state.pendingConfigIndex = state.log.lastIndex
}

function reset(state: RaftState, term: number): void {
  assert(term >= state.term, `the term must not decrease from ${state.term} to ${term}`)
  if (term !== state.term) {
    state.term = term
    state.vote = noNode
  }
  state.leader = noNode
  state.electionElapsed = 0
  state.heartbeatElapsed = 0
  state.electionTimeout = state.config.electionTicks + state.random.below(state.config.electionSpreadTicks)
  state.transferee = noNode
  state.votes = new Map()
  state.pendingConfigIndex = 0
  state.uncommittedBytes = 0
  state.reads.reset()
  const { lastIndex } = state.log
  state.progress = new Map(
    memberIds(state.members).map((id) => [id, newProgress(state, id, { match: id === state.id ? lastIndex : 0, next: lastIndex + 1 })]),
  )
}

/**
 * Switches to a configuration. Existing members keep their progress. New members start as recently active, so that they have time to
 * respond before the next quorum check.
 */
export function setMembers(state: RaftState, members: ConfState): void {
  const before = state.progress
  state.members = members
  state.progress = new Map(
    memberIds(members).map((id) => {
      const kept = before.get(id)
      if (kept && kept.learner === isLearner(members, id)) return [id, kept]
      const at = kept ?? { match: 0, next: Math.max(state.log.lastIndex, 1) }
      const progress = newProgress(state, id, at)
      progress.recentActive = kept?.recentActive ?? true
      return [id, progress]
    }),
  )
}

function newProgress(state: RaftState, id: NodeId, at: { match: number; next: number }): Progress {
  const { inflightMessagesMax, inflightBytesMax } = state.config
  return new Progress({ match: at.match, next: at.next, learner: isLearner(state.members, id), inflightMessagesMax, inflightBytesMax })
}

function isLearner(members: ConfState, id: NodeId): boolean {
  return members.learners.includes(id)
}

/** Queues a message. Vote and append responses make claims about stored state, so they wait until that state is durable. */
export function send(state: RaftState, message: Message): void {
  switch (message.type) {
    case 'voteResponse':
    case 'preVoteResponse':
    case 'appendResponse':
      state.messagesAfterPersist.push(message)
      break
    default:
      state.messages.push(message)
  }
}

/** The fields that all of this member's messages share. */
export function envelope(state: RaftState, to: NodeId): { from: NodeId; to: NodeId; term: number } {
  return { from: state.id, to, term: state.term }
}

/** Builds a response that accepts the log up to `index`. With a hint, it instead rejects the append whose prevIndex was `index`. */
export function appendResponse(state: RaftState, to: NodeId, index: number, hint?: EntryId): AppendResponse {
  // Avoids spreading envelope(). This is the most frequent message, and the spread costs half of a follower's processing time.
  return {
    type: 'appendResponse',
    from: state.id,
    to,
    term: state.term,
    index,
    reject: hint !== undefined,
    hintIndex: hint?.index ?? 0,
    hintTerm: hint?.term ?? 0,
  }
}

/** Returns whether this member may campaign: it must be a voter without a pending snapshot. */
export function isPromotable(state: RaftState): boolean {
  const own = state.progress.get(state.id)
  return own !== undefined && !own.learner && state.log.unstable.snapshot === undefined
}

/** Asserts the invariants of the member and its parts. They hold between any two calls of a RaftNode. */
export function checkRaft(state: RaftState): void {
  const { role, id, leader, vote, log } = state
  log.check()
  assert(role !== 'leader' || leader === id, 'a leader must name itself as the leader')
  assert(!(role === 'candidate' || role === 'preCandidate') || leader === noNode, 'a candidate must not have a leader')
  assert(!(role === 'candidate' || role === 'leader') || vote === id, `a ${role} must have voted for itself`)
  assert(role === 'leader' || state.transferee === noNode, 'only a leader may transfer leadership')
  assert(log.lastId.term <= state.term, `the last entry's term ${log.lastId.term} must not be above the term ${state.term}`)
  assert([...state.progress.keys()].join() === memberIds(state.members).join(), 'progress must have exactly one entry per member')
  assert(isJoint(state.members) || state.members.learnersNext.length === 0, 'only a joint configuration may have pending learners')
  state.reads.check(role === 'leader')
  if (role !== 'leader') return
  for (const progress of state.progress.values()) checkProgress(progress, log.lastIndex)
}
