/** Updates a member's state after the caller has persisted or applied entries. */
import { payloadBytes } from './entry-size.js'
import { proposeAtLeader } from './leader.js'
import { encodeConfigChange, leaveJoint } from './membership.js'
import type { RaftState } from './state.js'
import type { StorageAppendResponse, StorageApplyResponse, StorageResponse } from './types.js'

/** Handles a response from the append or apply thread. Each thread's responses must arrive in the order of its requests. */
export function handleStorageResponse(state: RaftState, response: StorageResponse): void {
  if (response.type === 'storageAppendResponse') finishWrite(state, response)
  else finishApply(state, response)
}

function finishWrite(state: RaftState, { index, logTerm, term, snapshotIndex }: StorageAppendResponse): void {
  // Ignore a response from an earlier term. Writes that are still pending may have replaced the tail and then restored it (the ABA
  // problem). The request that carries the current term reports the tail again.
  if (index > 0 && term === state.term) state.log.unstable.stableTo(index, logTerm)
  if (snapshotIndex === undefined) return
  state.log.unstable.stableSnapshotTo(snapshotIndex)
  if (!state.log.unstable.snapshot) state.membersBeforeSnapshot = undefined
  if (snapshotIndex > state.log.applied) state.log.appliedTo(snapshotIndex, [])
}

function finishApply(state: RaftState, { entries }: StorageApplyResponse): void {
  const last = entries.at(-1)
  if (!last) return
  state.log.appliedTo(Math.max(last.index, state.log.applied), entries)
  state.uncommittedBytes = Math.max(0, state.uncommittedBytes - payloadBytes(entries))
  // The leader leaves an autoLeave configuration with a separate change. If that proposal is dropped, the next apply retries it.
  if (state.role === 'leader' && state.members.autoLeave && state.log.applied >= state.pendingConfigIndex) {
    proposeAtLeader(state, [{ type: 'config', data: encodeConfigChange(leaveJoint) }])
  }
}
