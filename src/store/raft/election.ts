/** Starts elections and sends vote requests. candidate.ts counts the responses. */
import { becomeCandidate, becomeFollower, becomePreCandidate, envelope, isPromotable, type RaftState, send } from './state.js'
import { type NodeId, noNode, type Role } from './types.js'

/**
 * Starts an election, unless this member is the leader, is not allowed to campaign, or must first apply a configuration change. A
 * leadership transfer skips the pre-vote. This is `hup` in etcd's raft.
 */
export function startElection(state: RaftState, { transfer }: { transfer: boolean }): void {
  if (state.role === 'leader' || !isPromotable(state) || hasUnappliedConfigChange(state)) return
  if (transfer || !state.config.preVote) campaign(state, { transfer })
  else preCampaign(state)
}

/**
 * Shortens the election timeout after the leader's process has died. To avoid a split vote, the first voter campaigns at once and each
 * further voter two ticks later. Voters that have not yet learned of the death ignore the requests, so a pre-candidate keeps retrying at
 * its short timeout.
 */
export function leaderLost(state: RaftState, lost: NodeId): void {
  if (!state.config.leaderLossHint || state.config.leaseReads || state.role !== 'follower' || state.leader !== lost) return
  state.leader = noNode
  const rank = state.members.voters.filter((id) => id !== lost).indexOf(state.id)
  if (rank < 0) return
  state.electionElapsed = 0
  state.electionTimeout = Math.max(1, 2 * rank)
  if (rank === 0) startElection(state, { transfer: false })
}

/** Ends this member's leadership, and gives the others a head start in the next election. */
export function stepDown(state: RaftState): void {
  if (state.role !== 'leader') return
  becomeFollower(state, state.term, noNode)
  state.electionTimeout *= 3
}

/** Starts a pre-vote, which tests whether this member could win an election. */
function preCampaign(state: RaftState): void {
  becomePreCandidate(state)
  requestVotes(state, { type: 'preVote', term: state.term + 1, transfer: false })
}

/** Starts an election in the next term. */
export function campaign(state: RaftState, { transfer }: { transfer: boolean }): void {
  becomeCandidate(state)
  requestVotes(state, { type: 'vote', term: state.term, transfer })
}

function requestVotes(state: RaftState, request: { type: 'vote' | 'preVote'; term: number; transfer: boolean }): void {
  const last = state.log.lastId
  const voters = [...new Set([...state.members.voters, ...state.members.votersOutgoing])].sort((a, b) => a - b)
  for (const id of voters) {
    const common = { ...envelope(state, id), ...commitInfo(state), term: request.term }
    // A candidate sends its own vote to itself, so the vote counts only once it is durable.
    if (id === state.id) send(state, { type: request.type === 'vote' ? 'voteResponse' : 'preVoteResponse', ...common, reject: false })
    else send(state, { type: request.type, ...common, lastIndex: last.index, lastTerm: last.term, transfer: request.transfer })
  }
}

/** The index and term of this member's last committed entry, which vote requests and responses carry. */
export function commitInfo(state: RaftState): { commit: number; commitTerm: number } {
  const { log } = state
  return { commit: log.committed, commitTerm: log.term(log.committed) ?? 0 }
}

/**
 * Adopts another member's commit index if this log has that entry. If this commits a configuration change, a candidate steps down, because
 * it was campaigning with an outdated configuration.
 */
export function learnCommit(state: RaftState, remote: { commit: number; commitTerm: number }): void {
  const known = { index: remote.commit, term: remote.commitTerm }
  if (state.role === 'leader' || remote.commitTerm === 0 || !state.log.maybeCommit(known)) return
  if (isCampaigning(state.role) && hasUnappliedConfigChange(state)) becomeFollower(state, state.term, noNode)
}

/** A member with a committed but unapplied configuration change might count the wrong voters. */
function hasUnappliedConfigChange(state: RaftState): boolean {
  const { log } = state
  for (let low = log.applied + 1; low <= log.committed;) {
    const page = log.slice(low, log.committed + 1, 1024 * 1024) ?? []
    if (page.some((entry) => entry.type === 'config')) return true
    if (page.length === 0) return false
    low += page.length
  }
  return false
}

function isCampaigning(role: Role): boolean {
  return role === 'candidate' || role === 'preCandidate'
}
