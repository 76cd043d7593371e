/**
 * The members' side of rejoining (joining.ts). The leader admits a replica that lost its log as a learner with a new member id, and
 * promotes it once it has caught up. A member that learns that it has been replaced restarts.
 *
 * One joint configuration change removes the old member and adds the new one. That requires a majority of the old members without the lost
 * one, so everything that the lost member helped to commit is first safe on the others.
 *
 * Requests may be repeated and responses lost. A repeated attempt gets the same member id. A new leader does not know of the attempt and
 * assigns another id, and a replica still using the first id is then told that it was replaced.
 */

import type { PeerMessage } from '../peer-message.js'
import type { Peers } from '../peers.js'
import { memberIds } from '../raft/membership.js'
import type { RaftNode, RaftStatus } from '../raft/node.js'
import type { ConfState } from '../raft/types.js'
import { isFounder, memberId, ordinalOf } from './member-id.js'

export interface Admissions {
  /** Handles a message from the replica with this ordinal. */
  receive(ordinal: number, message: AdmissionMessage): void
  /** Called when a configuration change has been applied. */
  applied(members: ConfState): void
  /** `leaderless` is set if no leader has been known for a long time. */
  tick(leaderless: boolean): void
}

type AdmissionMessage = Extract<PeerMessage, { type: 'join' | 'census' | 'admitted' | 'stillMember' | 'replaced' }>

export interface AdmissionOptions {
  readonly node: RaftNode
  readonly peers: Peers
  /** The ordinals of the other replicas. */
  readonly others: readonly number[]
  /** The number of ticks between checks of the learners and of this replica's own membership. */
  readonly ticks: number
  /** Called when this replica's member has been replaced. */
  readonly replaced: () => void
}

interface Attempt {
  readonly attempt: string
  readonly member: number
}

export function createAdmissions({ node, peers, others, ticks, replaced }: AdmissionOptions): Admissions {
  /** The admission that was proposed in this term and is not applied yet. */
  let proposed: (Attempt & { readonly term: number; readonly ordinal: number }) | undefined
  const admitted = new Map<number, Attempt>()
  /** The index that each learner must reach to count as caught up. */
  let catchUpTargets = new Map<number, number>()
  /**
   * The learners heard from since the last check. Raft's recentActive flag is not enough, because a quorum check may just have cleared it.
   */
  let active = new Set<number>()
  let elapsed = 0

  function admit(ordinal: number, attempt: string): void {
    const status = node.status()
    if (status.role !== 'leader') return peers.send(ordinal, { type: 'census', state: isFounding(status) ? 'founding' : 'formed' })
    const present = memberIds(status.members).filter((id) => ordinalOf(id) === ordinal)
    const before = admitted.get(ordinal)
    if (before?.attempt === attempt && present.includes(before.member))
      return peers.send(ordinal, { type: 'admitted', attempt, member: before.member })
    // A replica that an operator removed is not readmitted, and only one admission is proposed at a time.
    if (present.length === 0 || proposed?.term === status.term) return
    const member = memberId(ordinal, status.lastIndex + 1)
    const removals = present.map((id) => ({ type: 'remove', id }) as const)
    const change = { transition: 'auto', changes: [...removals, { type: 'addLearner', id: member }] } as const
    if (node.proposeConfigChange(change) === 'ok') proposed = { attempt, member, term: status.term, ordinal }
  }

  /** A learner has caught up when it has every entry that existed one check ago (Raft thesis, section 4.2.1). */
  function promote({ progress, lastIndex }: RaftStatus): void {
    const next = new Map<number, number>()
    for (const [id, { learner, state, match }] of progress) {
      if (!learner || isFounder(id)) continue
      const end = catchUpTargets.get(id)
      if (end !== undefined && state === 'replicate' && active.has(id) && match >= end)
        node.proposeConfigChange({ transition: 'auto', changes: [{ type: 'addVoter', id }] })
      next.set(id, lastIndex)
    }
    catchUpTargets = next
    active = new Set()
  }

  return {
    receive(ordinal, message) {
      const status = node.status()
      if (message.type === 'join') admit(ordinal, message.attempt)
      else if (message.type === 'stillMember' && status.role === 'leader') {
        const present = memberIds(status.members)
        if (!present.includes(message.member) && present.some((id) => ordinalOf(id) === ordinal))
          peers.send(ordinal, { type: 'replaced', member: message.member })
      } else if (message.type === 'replaced' && message.member === status.id) replaced()
    },
    applied(members) {
      if (!proposed || !memberIds(members).includes(proposed.member)) return
      const { ordinal, attempt, member } = proposed
      proposed = undefined
      admitted.set(ordinal, { attempt, member })
      peers.send(ordinal, { type: 'admitted', attempt, member })
    },
    tick(leaderless) {
      // Use inspect(), because status() copies everything and most ticks need nothing more.
      const { role, progress } = node.inspect()
      if (role === 'leader') for (const [id, { learner, recentActive }] of progress) if (learner && recentActive) active.add(id)
      if (++elapsed < ticks) return
      elapsed = 0
      const status = node.status()
      if (status.role === 'leader') promote(status)
      // A proposal still unapplied after this long was rejected or overwritten. The joining replica will ask again.
      proposed = undefined
      // Ask whether this member was replaced. One that has seen its own removal need not wait for the leaderless timeout.
      if (leaderless || !memberIds(status.members).includes(status.id))
        for (const ordinal of others) peers.send(ordinal, { type: 'stillMember', member: status.id })
    },
  }
}

/** Whether this is a founding member that has neither voted nor stored an entry. */
function isFounding({ id, term, lastIndex }: RaftStatus): boolean {
  return isFounder(id) && term === 0 && lastIndex === 0
}
