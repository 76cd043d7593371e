/** Message handling for a follower, which accepts the leader's log and forwards proposals, reads and transfer requests to the leader. */
import { startElection } from './election.js'
import { appendResponse, becomeFollower, envelope, type RaftState, send, setMembers } from './state.js'
import { type Append, type Heartbeat, type InstallSnapshot, type Message, noNode, type Snapshot } from './types.js'

/** Handles a message of the current term, or a forwarded request. */
export function stepFollower(state: RaftState, message: Message): void {
  switch (message.type) {
    case 'append':
      recordLeaderContact(state, message)
      handleAppend(state, message)
      break
    case 'heartbeat':
      recordLeaderContact(state, message)
      handleHeartbeat(state, message)
      break
    case 'snapshot':
      recordLeaderContact(state, message)
      handleSnapshot(state, message)
      break
    case 'propose':
      if (state.leader !== noNode && !state.config.disableProposalForwarding) send(state, { ...message, to: state.leader })
      break
    case 'readIndex':
      if (state.leader !== noNode) send(state, { ...message, to: state.leader })
      break
    case 'transferLeader':
      if (state.leader !== noNode) send(state, { ...message, to: state.leader, term: state.term })
      break
    case 'readIndexResponse':
      state.readStates.push({ index: message.index, context: message.context })
      break
    case 'timeoutNow':
      // A transfer skips the pre-vote, because the leader itself requested the election.
      startElection(state, { transfer: true })
      break
    default:
    // Ignores late responses to requests that this member sent as a candidate or leader.
  }
}

function recordLeaderContact(state: RaftState, message: Message): void {
  state.electionElapsed = 0
  state.leader = message.from
}

function handleAppend(state: RaftState, message: Append): void {
  const { log } = state
  if (message.prevIndex < log.committed) {
    send(state, appendResponse(state, message.from, log.committed))
    return
  }
  const matched = log.maybeAppend({ index: message.prevIndex, term: message.prevTerm }, message.entries, message.commit)
  if (matched !== undefined) {
    send(state, appendResponse(state, message.from, matched))
    return
  }
  // Entries with a term above prevTerm cannot match the leader's log, so the hint skips them all in one round trip.
  const hint = log.findConflictByTerm(Math.min(message.prevIndex, log.lastIndex), message.prevTerm)
  send(state, appendResponse(state, message.from, message.prevIndex, hint))
}

function handleHeartbeat(state: RaftState, message: Heartbeat): void {
  state.log.commitTo(message.commit)
  send(state, { type: 'heartbeatResponse', ...envelope(state, message.from), readSequence: message.readSequence })
}

function handleSnapshot(state: RaftState, message: InstallSnapshot): void {
  const index = restore(state, message.snapshot) ? state.log.lastIndex : state.log.committed
  send(state, appendResponse(state, message.from, index))
}

/**
 * Replaces the log with a snapshot. Returns false if the log already covers the snapshot.
 *
 * The snapshot may predate the change that added this member, and so not list it. It is still accepted, as an empty log would be, and the
 * change follows in the log. etcd's raft rejects such a snapshot, so its leader resends it until a newer one exists.
 */
function restore(state: RaftState, snapshot: Snapshot): boolean {
  if (snapshot.index <= state.log.committed) return false
  if (state.log.matches(snapshot)) {
    // The log has all of the snapshot's entries. Committing them is enough, and keeps the later entries.
    state.log.commitTo(snapshot.index)
    return false
  }
  state.membersBeforeSnapshot ??= state.members
  state.log.restore(snapshot)
  setMembers(state, snapshot.members)
  return true
}

/** Makes a candidate follow the leader of its term, then handles that leader's message. */
export function followAndStep(state: RaftState, message: Append | Heartbeat | InstallSnapshot): void {
  becomeFollower(state, message.term, message.from)
  stepFollower(state, message)
}
