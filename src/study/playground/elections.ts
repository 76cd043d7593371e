/** Describes Raft elections in words, by comparing each member's state with its previous state. Raft itself reports no events. */
import { type NodeId, noNode, type Role } from '../../store/raft/types.js'
import type { Remark } from './remark.js'

interface MemberState {
  readonly id: NodeId
  readonly role: Role | 'learner'
  readonly term: number
  readonly vote: NodeId
}

interface Ballot {
  /** Maps each member to the candidate that it voted for. */
  readonly votes: Map<NodeId, NodeId>
  isSplit: boolean
}

type Connects = (a: NodeId, b: NodeId) => boolean

export const majorityOf = (members: number): number => Math.floor(members / 2) + 1

export class Elections {
  readonly #names: readonly string[]
  readonly #majority: number
  readonly #report: (remark: Remark) => void
  readonly #running = new Map<NodeId, MemberState>()
  readonly #connects: Connects
  /** The votes of each term. */
  readonly #ballots = new Map<number, Ballot>()
  #lastLeaderTerm = 0
  #hasLostMajority = false

  /** `names` lists the members' names in the order of their ids, which start at 1. */
  constructor(names: readonly string[], report: (remark: Remark) => void, connects: Connects = () => true) {
    this.#connects = connects
    this.#names = names
    this.#majority = majorityOf(names.length)
    this.#report = report
  }

  /** Records the current state of a running member, and reports what has changed. */
  observe({ id, role, term, vote }: MemberState): void {
    const before = this.#running.get(id)
    const now = { id, role, term, vote }
    if (before?.role === role && before.term === term && before.vote === vote) return
    this.#running.set(id, now)
    if (before) this.#describeChange(before, now)
    else if (this.#hasLostMajority) this.#checkMajority()
    if (role === 'leader') this.#lastLeaderTerm = Math.max(this.#lastLeaderTerm, term)
    if (vote !== noNode) this.#countVote(now)
  }

  stopped(id: NodeId): void {
    const last = this.#running.get(id)
    if (!last) return
    this.#running.delete(id)
    if (last.role === 'leader' && last.term === this.#lastLeaderTerm)
      this.#say(id, 'warn', `was the leader of term ${last.term}. Writes wait for an election timeout and a new leader`)
    this.#checkMajority()
  }

  #nameOf(id: NodeId): string {
    return this.#names[id - 1] ?? `member ${id}`
  }

  #say(id: NodeId, tone: Remark['tone'], text: string): void {
    this.#report({ actor: id === noNode ? 'Raft' : this.#nameOf(id), tone, text })
  }

  #describeChange(before: MemberState, { id, role, term, vote }: MemberState): void {
    if (role === 'leader') return this.#say(id, 'ok', `has a majority of the votes, and is the leader of term ${term}`)
    if (role === 'preCandidate')
      return this.#say(id, 'warn', `hears from no leader, and asks whether it could win term ${term + 1} (pre-vote)`)
    if (role === 'candidate') return this.#say(id, 'warn', `starts an election for term ${term}, and votes for itself`)
    const isNewTerm = term > before.term
    const hasVoted = vote !== noNode && (isNewTerm || vote !== before.vote)
    if (before.role === 'leader')
      this.#say(id, 'warn', isNewTerm ? `learns of term ${term}, and steps down` : `steps down as the leader of term ${term}`)
    else if (!hasVoted) this.#say(id, 'neutral', isNewTerm ? `learns of term ${term}` : `is a follower again in term ${term}`)
    if (hasVoted) this.#say(id, 'neutral', `votes for ${this.#nameOf(vote)} in term ${term}`)
  }

  #checkMajority(): void {
    const count = `${this.#running.size} of ${this.#names.length} members running`
    const isLost = this.#running.size < this.#majority
    if (isLost === this.#hasLostMajority) return
    this.#hasLostMajority = isLost
    if (isLost) this.#say(noNode, 'bad', `has no majority with ${count}: it can neither elect a leader nor commit a write`)
    else this.#say(noNode, 'ok', `has a majority again, with ${count}`)
  }

  /** A vote is split when a majority is connected, all of its members have voted, and no candidate has enough votes. */
  #countVote({ id: voter, term, vote: candidate }: MemberState): void {
    const ballot = this.#ballots.get(term) ?? { votes: new Map<NodeId, NodeId>(), isSplit: false }
    this.#ballots.set(term, ballot)
    ballot.votes.set(voter, candidate)
    const connected = [...this.#running.keys()].filter((id) => this.#connects(id, voter))
    if (ballot.isSplit || connected.length < this.#majority || connected.some((id) => !ballot.votes.has(id))) return
    const cast = [...ballot.votes.values()]
    const tally = [...new Set(cast)].map((id) => ({ id, count: cast.filter((vote) => vote === id).length }))
    if (tally.some(({ count }) => count >= this.#majority)) return
    ballot.isSplit = true
    const counts = tally.map(({ id, count }) => `${count} for ${this.#nameOf(id)}`).join(', ')
    this.#say(noNode, 'bad', `has a split vote in term ${term}: ${counts}. A leader needs ${this.#majority}`)
  }
}
