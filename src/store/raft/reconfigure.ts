/** Applies committed membership changes to a member's state. */
import { assert } from '../../base/assert.js'
import { releaseEarlyReads } from './leader.js'
import { type ConfigChange, changeMembers, isVoter } from './membership.js'
import { broadcastAppend, maybeCommit, maybeSendAppend } from './replication.js'
import { becomeFollower, type RaftState, setMembers } from './state.js'
import { type ConfState, noNode } from './types.js'

/** Applies a committed change and returns the resulting configuration. A leader also updates its commit index and its followers. */
export function applyConfigChange(state: RaftState, change: ConfigChange): ConfState {
  const overSnapshot = state.membersBeforeSnapshot !== undefined
  const result = changeMembers(overSnapshot ? (state.membersBeforeSnapshot ?? state.members) : state.members, change)
  assert(result.type === 'changed', `a committed membership change must be valid: ${result.type === 'refused' ? result.reason : ''}`)
  if (overSnapshot) {
    // A pending snapshot is newer than this change, and its configuration is already in effect.
    state.membersBeforeSnapshot = result.members
    return result.members
  }
  setMembers(state, result.members)
  if (state.role !== 'leader') return state.members
  const own = state.progress.get(state.id)
  if (!own || own.learner) {
    // The leader was removed or demoted. By default it keeps leading without counting itself until another member is elected, so that all
    // members learn of the change.
    if (state.config.stepDownOnRemoval) becomeFollower(state, state.term, noNode)
    return state.members
  }
  if (maybeCommit(state)) {
    // The new quorum may already have entries that the old quorum lacked.
    releaseEarlyReads(state)
    broadcastAppend(state)
  } else {
    for (const id of state.progress.keys()) if (id !== state.id) maybeSendAppend(state, id, { evenIfEmpty: false })
  }
  if (state.transferee !== noNode && !isVoter(state.members, state.transferee)) state.transferee = noNode
  return state.members
}
