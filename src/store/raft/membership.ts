/**
 * Membership changes as pure functions on configurations (thesis, chapter 4). A simple change adds or removes at most one voter. Larger
 * changes go through a joint configuration, in which both the old and the new voters must agree. A change takes effect when it is applied
 * (reconfigure.ts).
 */
import { type ConfState, confState, type NodeId, noNode } from './types.js'

/** A proposed membership change. It is the data of a 'config' entry. */
export interface ConfigChange {
  /**
   * 'auto' uses a simple change for one member, and otherwise behaves like 'jointImplicit'. 'jointImplicit' enters a joint configuration
   * that the leader leaves automatically. 'jointExplicit' enters one that lasts until the caller proposes leaveJoint.
   */
  readonly transition: 'auto' | 'jointImplicit' | 'jointExplicit'
  /** Applied in order, so the last change to a member wins. An empty list with 'auto' leaves the joint configuration. */
  readonly changes: readonly { readonly type: 'addVoter' | 'addLearner' | 'remove'; readonly id: NodeId }[]
}

/** The change that leaves a joint configuration. */
export const leaveJoint: ConfigChange = { transition: 'auto', changes: [] }

export function wantsLeaveJoint(change: ConfigChange): boolean {
  return change.transition === 'auto' && change.changes.length === 0
}

/** Encodes the data of a 'config' entry. leaveJoint is encoded as no bytes. */
export function encodeConfigChange(change: ConfigChange): Uint8Array {
  return wantsLeaveJoint(change) ? new Uint8Array() : new TextEncoder().encode(JSON.stringify(change))
}

export function decodeConfigChange(data: Uint8Array): ConfigChange {
  return data.byteLength === 0 ? leaveJoint : (JSON.parse(new TextDecoder().decode(data)) as ConfigChange)
}

export function isJoint(members: ConfState): boolean {
  return members.votersOutgoing.length > 0
}

/** The sorted ids of all voters and learners. */
export function memberIds(members: ConfState): readonly NodeId[] {
  const ids = new Set([...members.voters, ...members.votersOutgoing, ...members.learners, ...members.learnersNext])
  return [...ids].sort((a, b) => a - b)
}

/** Returns whether a member votes in the incoming or the outgoing configuration. */
export function isVoter(members: ConfState, id: NodeId): boolean {
  return members.voters.includes(id) || members.votersOutgoing.includes(id)
}

/** The new configuration, or the reason why the change is invalid. */
export type ChangeResult = { readonly type: 'changed'; readonly members: ConfState } | { readonly type: 'refused'; readonly reason: string }

export function changeMembers(members: ConfState, change: ConfigChange): ChangeResult {
  if (wantsLeaveJoint(change)) return exitJoint(members)
  if (change.transition !== 'auto' || change.changes.length > 1) return enterJoint(members, change)
  return simpleChange(members, change)
}

/** Applies a change without a joint configuration. Refuses to change more than one voter. */
export function simpleChange(members: ConfState, change: ConfigChange): ChangeResult {
  if (isJoint(members)) return refused("can't apply simple config change in joint config")
  const draft = makeDraft(members)
  applyChanges(draft, change)
  if (draft.voters.size === 0) return refused('removed all voters')
  const changed =
    members.voters.filter((id) => !draft.voters.has(id)).length + [...draft.voters].filter((id) => !members.voters.includes(id)).length
  if (changed > 1) return refused('more than one voter changed without entering joint config')
  return { type: 'changed', members: finish(draft, false) }
}

/** Makes the current voters the outgoing configuration, and applies the changes to the incoming one. */
export function enterJoint(members: ConfState, change: ConfigChange): ChangeResult {
  if (isJoint(members)) return refused('config is already joint')
  if (members.voters.length === 0) return refused("can't make a zero-voter config joint")
  const draft = makeDraft(members)
  for (const id of members.voters) draft.votersOutgoing.add(id)
  applyChanges(draft, change)
  if (draft.voters.size === 0) return refused('removed all voters')
  return { type: 'changed', members: finish(draft, change.transition !== 'jointExplicit') }
}

/** Drops the outgoing configuration. Demoted voters become learners. */
export function exitJoint(members: ConfState): ChangeResult {
  if (!isJoint(members)) return refused("can't leave a non-joint config")
  return { type: 'changed', members: confState(members.voters, sorted([...members.learners, ...members.learnersNext])) }
}

function refused(reason: string): ChangeResult {
  return { type: 'refused', reason }
}

interface Draft {
  readonly voters: Set<NodeId>
  readonly votersOutgoing: Set<NodeId>
  readonly learners: Set<NodeId>
  readonly learnersNext: Set<NodeId>
}

function makeDraft(members: ConfState): Draft {
  return {
    voters: new Set(members.voters),
    votersOutgoing: new Set(members.votersOutgoing),
    learners: new Set(members.learners),
    learnersNext: new Set(members.learnersNext),
  }
}

function applyChanges(draft: Draft, change: ConfigChange): void {
  for (const { type, id } of change.changes) {
    if (id === noNode) continue
    const wasLearner = draft.learners.has(id)
    if (type === 'addLearner' && wasLearner) continue
    for (const set of [draft.voters, draft.learners, draft.learnersNext]) set.delete(id)
    if (type === 'addVoter') draft.voters.add(id)
    // A demoted voter still votes in the outgoing configuration. It becomes a learner when the joint configuration ends.
    else if (type === 'addLearner') (draft.votersOutgoing.has(id) ? draft.learnersNext : draft.learners).add(id)
  }
}

function finish(draft: Draft, autoLeave: boolean): ConfState {
  return {
    voters: sorted(draft.voters),
    votersOutgoing: sorted(draft.votersOutgoing),
    learners: sorted(draft.learners),
    learnersNext: sorted(draft.learnersNext),
    autoLeave,
  }
}

function sorted(ids: Iterable<NodeId>): readonly NodeId[] {
  return [...new Set(ids)].sort((a, b) => a - b)
}
