/** Message handling for a candidate or pre-candidate, which counts votes until it has won or lost the election. */
import { campaign, learnCommit } from './election.js'
import { followAndStep } from './follower.js'
import { quorumVote } from './quorum.js'
import { appendEntries, broadcastAppend } from './replication.js'
import { becomeFollower, becomeLeader, type RaftState } from './state.js'
import { type Message, noNode, type PreVoteResponse, type VoteResponse } from './types.js'

/** Handles a message of the current term, or a granted pre-vote for the next term. */
export function stepCandidate(state: RaftState, message: Message): void {
  switch (message.type) {
    case 'append':
    case 'heartbeat':
    case 'snapshot':
      followAndStep(state, message)
      break
    case 'preVoteResponse':
      if (state.role === 'preCandidate') countVote(state, message)
      break
    case 'voteResponse':
      if (state.role === 'candidate') countVote(state, message)
      break
    default:
    // Forwarded requests are dropped, because a candidate knows no leader.
  }
}

function countVote(state: RaftState, message: VoteResponse | PreVoteResponse): void {
  const { role } = state
  if (message.reject) learnCommit(state, message)
  if (state.role !== role) return
  // Only a member's first response counts. Later ones are duplicates.
  if (!state.votes.has(message.from)) state.votes.set(message.from, !message.reject)
  const result = quorumVote(state.members, state.votes)
  if (result === 'lost') {
    // A pre-vote rejection may carry a later term. step() has already entered that term.
    becomeFollower(state, state.term, noNode)
  } else if (result === 'won') {
    if (state.role === 'preCandidate') campaign(state, { transfer: false })
    else assumeLeadership(state)
  }
}

/** Becomes leader and appends an empty entry. Committing it also commits all earlier entries (paper, section 5.4.2 and figure 8). */
function assumeLeadership(state: RaftState): void {
  becomeLeader(state)
  appendEntries(state, [{ type: 'normal', data: new Uint8Array() }])
  broadcastAppend(state)
}
