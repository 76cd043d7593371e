/** Message handling for the leader, which appends proposals, tracks replication, serves reads and transfers leadership. */
import { type ConfigChange, changeMembers, decodeConfigChange, encodeConfigChange, isJoint, wantsLeaveJoint } from './membership.js'
import type { Progress } from './progress.js'
import { caughtUpLearner } from './promotion.js'
import { quorumVote } from './quorum.js'
import { appendEntries, broadcastAppend, broadcastHeartbeat, maybeCommit, maybeSendAppend, sendAppend } from './replication.js'
import { becomeFollower, envelope, type RaftState, send } from './state.js'
import { type AppendResponse, type Entry, type HeartbeatResponse, type Message, type NodeId, noNode } from './types.js'

/** Handles a message of the current term, or a forwarded request. */
export function stepLeader(state: RaftState, message: Message): void {
  switch (message.type) {
    case 'propose':
      proposeAtLeader(state, message.entries)
      return
    case 'readIndex':
      handleRead(state, message.from, message.context)
      return
    case 'transferLeader':
      transferTo(state, message.transferee)
      return
    default:
  }
  const progress = state.progress.get(message.from)
  if (!progress) return
  if (message.type === 'appendResponse') handleAppendResponse(state, progress, message)
  else if (message.type === 'heartbeatResponse') handleHeartbeatResponse(state, progress, message)
}

/**
 * Appends proposals to the log. Returns false and drops them if the leader was removed from the cluster, is transferring leadership, or has
 * reached uncommittedBytesMax.
 */
export function proposeAtLeader(state: RaftState, entries: readonly Pick<Entry, 'type' | 'data'>[]): boolean {
  if (!state.progress.has(state.id) || state.transferee !== noNode) return false
  const { lastIndex } = state.log
  const pendingBefore = state.pendingConfigIndex
  const admitted = entries.map((entry, at) => {
    if (entry.type !== 'config') return entry
    if (!state.config.disableConfigChangeValidation && configChangeRefusal(state, decodeConfigChange(entry.data)) !== undefined) {
      return { type: 'normal', data: new Uint8Array() } as const
    }
    state.pendingConfigIndex = lastIndex + 1 + at
    return entry
  })
  if (!appendEntries(state, admitted)) {
    state.pendingConfigIndex = pendingBefore
    return false
  }
  broadcastAppend(state)
  return true
}

/** Returns the reason why a configuration change may not be proposed now, or undefined if it may. */
function configChangeRefusal(state: RaftState, change: ConfigChange): string | undefined {
  const { pendingConfigIndex, log, members } = state
  if (pendingConfigIndex > log.applied) return `possible unapplied conf change at index ${pendingConfigIndex} (applied to ${log.applied})`
  if (isJoint(members) && !wantsLeaveJoint(change)) return 'must transition out of joint config first'
  if (!isJoint(members) && wantsLeaveJoint(change)) return 'not in joint state; refusing empty conf change'
  const result = changeMembers(members, change)
  return result.type === 'refused' ? result.reason : undefined
}

function handleAppendResponse(state: RaftState, progress: Progress, message: AppendResponse): void {
  progress.recentActive = true
  if (message.reject) {
    // The leader's entries with a term above the follower's hintTerm cannot match either, so skip them too.
    const hint = message.hintTerm > 0 ? state.log.findConflictByTerm(message.hintIndex, message.hintTerm).index : message.hintIndex
    if (!progress.maybeDecreaseTo(message.index, hint)) return
    if (progress.state === 'replicate') progress.becomeProbe()
    sendAppend(state, message.from)
    return
  }
  // A response that does not advance `match` can still end a probe.
  const progressed = progress.maybeUpdate(message.index) || (progress.match === message.index && progress.state === 'probe')
  if (progressed) continueReplication(state, progress, message)
}

function continueReplication(state: RaftState, progress: Progress, message: AppendResponse): void {
  const { from } = message
  if (progress.state === 'probe') progress.becomeReplicate()
  else if (progress.state === 'replicate') progress.inflights.freeTo(message.index)
  else if (progress.match + 1 >= state.log.firstIndex) {
    // The leader's log reaches back to the follower's match index, so replication can resume with or without the snapshot.
    progress.becomeProbe()
    progress.becomeReplicate()
  }
  if (maybeCommit(state)) {
    releaseEarlyReads(state)
    broadcastAppend(state)
  } else if (from !== state.id && progress.canBumpCommit(state.log.committed)) {
    sendAppend(state, from)
  }
  if (from === state.id) return
  // The response may have freed room in the inflight window. Fill it.
  while (maybeSendAppend(state, from, { evenIfEmpty: false }));
  if (from === state.transferee && progress.match === state.log.lastIndex) send(state, { type: 'timeoutNow', ...envelope(state, from) })
}

function handleHeartbeatResponse(state: RaftState, progress: Progress, message: HeartbeatResponse): void {
  progress.recentActive = true
  progress.paused = false
  // The follower is reachable, so retry a lost append or send a pending probe. If its window is full, the append is empty.
  if (progress.match < state.log.lastIndex || progress.state === 'probe') sendAppend(state, message.from)
  if (message.readSequence === 0) return
  for (const read of state.reads.echo(message.from, message.readSequence, state.members)) respondToRead(state, read)
}

function handleRead(state: RaftState, from: NodeId, context: string): void {
  // Until a leader commits an entry in its term, its commit index may be behind its predecessor's (thesis, section 6.4).
  if (state.log.term(state.log.committed) !== state.term) {
    state.reads.postpone(from, context)
    return
  }
  if (state.config.leaseReads) {
    respondToRead(state, { from, context, index: state.log.committed })
    return
  }
  const sequence = state.reads.add({ from, context, index: state.log.committed })
  for (const read of state.reads.echo(state.id, sequence, state.members)) respondToRead(state, read)
  if (state.reads.lastSequence > 0) broadcastHeartbeat(state, sequence)
}

/** Handles the postponed reads once the leader has committed an entry in its term. */
export function releaseEarlyReads(state: RaftState): void {
  if (state.log.term(state.log.committed) !== state.term) return
  for (const { from, context } of state.reads.takeEarly()) handleRead(state, from, context)
}

function respondToRead(state: RaftState, read: { from: NodeId; context: string; index: number }): void {
  const { from, context, index } = read
  if (from === state.id) state.readStates.push({ index, context })
  else send(state, { type: 'readIndexResponse', ...envelope(state, from), context, index })
}

/**
 * Starts a leadership transfer to a voter (thesis, section 3.10). The transferee campaigns once it has the whole log. Proposals are dropped
 * until then, for at most electionTicks.
 */
function transferTo(state: RaftState, transferee: NodeId): void {
  const progress = state.progress.get(transferee)
  if (!progress || progress.learner || state.transferee === transferee) return
  state.transferee = noNode
  if (transferee === state.id) return
  state.electionElapsed = 0
  state.transferee = transferee
  if (progress.match === state.log.lastIndex) send(state, { type: 'timeoutNow', ...envelope(state, transferee) })
  else sendAppend(state, transferee)
}

/** Runs the periodic checks once per electionTicks, and sends heartbeats. */
export function tickLeader(state: RaftState): void {
  state.heartbeatElapsed += 1
  state.electionElapsed += 1
  if (state.electionElapsed >= state.config.electionTicks) {
    state.electionElapsed = 0
    if (state.config.promoteLearners) promoteLearner(state)
    if (state.config.checkQuorum && !isQuorumActive(state)) {
      becomeFollower(state, state.term, noNode)
      return
    }
    state.transferee = noNode
  }
  if (state.heartbeatElapsed >= state.config.heartbeatTicks) {
    state.heartbeatElapsed = 0
    broadcastHeartbeat(state, state.reads.lastSequence)
  }
}

function promoteLearner(state: RaftState): void {
  const id = caughtUpLearner(state)
  if (id === undefined) return
  const change: ConfigChange = { transition: 'auto', changes: [{ type: 'addVoter', id }] }
  if (configChangeRefusal(state, change) === undefined) proposeAtLeader(state, [{ type: 'config', data: encodeConfigChange(change) }])
}

/** Returns whether a quorum has responded since the previous call (thesis, section 6.2). */
function isQuorumActive(state: RaftState): boolean {
  const active = new Map([...state.progress].map(([id, progress]) => [id, id === state.id || progress.recentActive]))
  for (const [id, progress] of state.progress) if (id !== state.id) progress.recentActive = false
  return quorumVote(state.members, active) === 'won'
}

/** Falls back to probing, because messages to this follower may have been lost. */
export function unreachable(state: RaftState, id: NodeId): void {
  const progress = state.progress.get(id)
  if (progress?.state === 'replicate') progress.becomeProbe()
}

/** Records the outcome of a snapshot transfer. Appends stay paused until the follower responds to the snapshot or to a heartbeat. */
export function snapshotSent(state: RaftState, id: NodeId, ok: boolean): void {
  const progress = state.progress.get(id)
  if (progress?.state !== 'snapshot') return
  if (!ok) progress.pendingSnapshot = 0
  progress.becomeProbe()
  progress.paused = true
}
