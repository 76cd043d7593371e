/**
 * Quorum arithmetic for commits, elections, quorum checks and reads. The majority functions count one set of voters. The quorum functions
 * count a possibly joint configuration, which needs a majority of both of its halves (thesis, section 4.3).
 */
import type { ConfState, NodeId } from './types.js'

/** The outcome of a vote so far. */
export type VoteResult = 'won' | 'lost' | 'pending'

function majority(voters: number): number {
  return Math.floor(voters / 2) + 1
}

/**
 * Returns the largest index that a majority has acknowledged. `acknowledged` returns 0 or undefined for a voter that has not responded.
 * Without voters the result is Infinity, so the empty outgoing half of a non-joint configuration has no effect.
 */
export function majorityIndex(voters: readonly NodeId[], acknowledged: (id: NodeId) => number | undefined): number {
  if (voters.length === 0) return Number.POSITIVE_INFINITY
  const descending = voters.map((id) => acknowledged(id) ?? 0).sort((a, b) => b - a)
  return descending[majority(voters.length) - 1] ?? 0
}

/** Returns the largest index that a majority of each half has acknowledged. */
export function quorumIndex(members: ConfState, acknowledged: (id: NodeId) => number | undefined): number {
  return Math.min(majorityIndex(members.voters, acknowledged), majorityIndex(members.votersOutgoing, acknowledged))
}

/** A vote is lost once the outstanding voters cannot complete a majority. An empty set of voters always wins. */
export function majorityVote(voters: readonly NodeId[], votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  if (voters.length === 0) return 'won'
  const yes = voters.filter((id) => votes.get(id) === true).length
  const outstanding = voters.filter((id) => !votes.has(id)).length
  const needed = majority(voters.length)
  if (yes >= needed) return 'won'
  return yes + outstanding >= needed ? 'pending' : 'lost'
}

/** A vote is won if both halves win it, and lost if either half loses it. */
export function quorumVote(members: ConfState, votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  const incoming = majorityVote(members.voters, votes)
  const outgoing = majorityVote(members.votersOutgoing, votes)
  if (incoming === outgoing) return incoming
  return incoming === 'lost' || outgoing === 'lost' ? 'lost' : 'pending'
}
