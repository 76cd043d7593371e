/**
 * The entry point for all messages and ticks. It applies the term rules (paper, section 5.1): a later term makes this member a follower,
 * and a message from an earlier term is stale. It also handles vote requests, which are the same in every role. All other messages go to
 * the handler of the current role.
 */
import { unreachable } from '../../base/assert.js'
import { stepCandidate } from './candidate.js'
import { commitInfo, learnCommit, startElection } from './election.js'
import { stepFollower } from './follower.js'
import { stepLeader, tickLeader } from './leader.js'
import { appendResponse, becomeFollower, envelope, isPromotable, type RaftState, send } from './state.js'
import { type Message, noNode, type PreVote, type Vote } from './types.js'

/** Handles a message of any term. */
export function step(state: RaftState, message: Message): void {
  // Proposals and reads have no term. Whichever member is the leader when they arrive handles them.
  if (message.type !== 'propose' && message.type !== 'readIndex') {
    if (message.term > state.term && !handleLaterTerm(state, message)) return
    if (message.term < state.term) {
      handleStaleTerm(state, message)
      return
    }
  }
  if (message.type === 'vote' || message.type === 'preVote') handleVote(state, message)
  else stepRole(state, message)
}

function stepRole(state: RaftState, message: Message): void {
  switch (state.role) {
    case 'follower':
      return stepFollower(state, message)
    case 'preCandidate':
    case 'candidate':
      return stepCandidate(state, message)
    case 'leader':
      return stepLeader(state, message)
    default:
      unreachable(state.role)
  }
}

/** Enters the message's later term, if its type calls for that. Returns false if the message must be ignored. */
function handleLaterTerm(state: RaftState, message: Message): boolean {
  switch (message.type) {
    case 'vote':
    case 'preVote': {
      // Leader stickiness: a member with an active leader ignores candidates (thesis, section 4.2.3).
      const hasActiveLeader = state.config.checkQuorum && state.leader !== noNode && state.electionElapsed < state.config.electionTicks
      if (hasActiveLeader && !message.transfer) return false
      if (message.type === 'vote') becomeFollower(state, message.term, noNode)
      return true
    }
    case 'preVoteResponse':
      // A granted pre-vote carries the requested term, which this member enters only if it wins the pre-vote.
      if (message.reject) becomeFollower(state, message.term, noNode)
      return true
    case 'append':
    case 'heartbeat':
    case 'snapshot':
      becomeFollower(state, message.term, message.from)
      return true
    default:
      becomeFollower(state, message.term, noNode)
      return true
  }
}

function handleStaleTerm(state: RaftState, message: Message): void {
  const { checkQuorum, preVote } = state.config
  if ((message.type === 'append' || message.type === 'heartbeat') && (checkQuorum || preVote)) {
    // This member may have reached a later term during a partition. The others ignore its vote requests because of leader stickiness, so it
    // could never rejoin. The term in this response makes the leader step down.
    send(state, appendResponse(state, message.from, 0))
  } else if (message.type === 'preVote') {
    // Without a rejection, two pre-candidates in different terms could wait for each other forever.
    send(state, { type: 'preVoteResponse', ...envelope(state, message.from), ...commitInfo(state), reject: true })
  }
}

function handleVote(state: RaftState, message: Vote | PreVote): void {
  const type = message.type === 'vote' ? 'voteResponse' : 'preVoteResponse'
  const mayVote =
    state.vote === message.from ||
    (state.vote === noNode && state.leader === noNode) ||
    (message.type === 'preVote' && message.term > state.term)
  const upToDate = state.log.isUpToDate({ index: message.lastIndex, term: message.lastTerm })
  if (mayVote && upToDate) {
    // The response carries the requested term. For a pre-vote, this member's own term would look stale to the sender.
    send(state, { type, ...envelope(state, message.from), ...commitInfo(state), term: message.term, reject: false })
    if (message.type === 'vote') {
      state.electionElapsed = 0
      state.vote = message.from
    }
  } else {
    send(state, { type, ...envelope(state, message.from), ...commitInfo(state), reject: true })
    learnCommit(state, message)
  }
}

/** Advances time by one tick, and starts an election when the election timeout expires. */
export function tick(state: RaftState): void {
  if (state.role === 'leader') {
    tickLeader(state)
    return
  }
  state.electionElapsed += 1
  if (state.electionElapsed < state.electionTimeout || !isPromotable(state)) return
  state.electionElapsed = 0
  startElection(state, { transfer: false })
}
