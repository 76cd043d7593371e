/**
 * Log replication on the leader: appends entries, sends appends, snapshots and heartbeats, and advances the commit index. Each follower's
 * Progress decides what it is sent.
 */
import { defined } from '../../base/assert.js'
import { payloadBytes } from './entry-size.js'
import type { Progress } from './progress.js'
import { quorumIndex } from './quorum.js'
import { appendResponse, envelope, type RaftState, send } from './state.js'
import type { Entry, NodeId } from './types.js'

/**
 * Appends proposals to the leader's log. Returns false if they would exceed uncommittedBytesMax. Empty entries are always accepted, because
 * a new leader must be able to commit. Like a follower, the leader acknowledges its own entries only once they are durable.
 */
export function appendEntries(state: RaftState, proposals: readonly Pick<Entry, 'type' | 'data'>[]): boolean {
  const lastIndex = state.log.lastIndex
  const entries = proposals.map(({ type, data }, at): Entry => ({ term: state.term, index: lastIndex + 1 + at, type, data }))
  const bytes = payloadBytes(entries)
  if (state.uncommittedBytes > 0 && bytes > 0 && state.uncommittedBytes + bytes > state.config.uncommittedBytesMax) return false
  state.uncommittedBytes += bytes
  const index = state.log.append(entries)
  send(state, appendResponse(state, state.id, index))
  return true
}

/** Sends new entries, or at least the commit index, to every follower that is not paused. */
export function broadcastAppend(state: RaftState): void {
  for (const id of state.progress.keys()) if (id !== state.id) sendAppend(state, id)
}

/** Sends entries, a snapshot, or an empty append, unless the follower is paused. */
export function sendAppend(state: RaftState, to: NodeId): boolean {
  return maybeSendAppend(state, to, { evenIfEmpty: true })
}

/** Sends entries or a snapshot. Sends an empty append only with `evenIfEmpty`. Returns false if nothing was sent. */
export function maybeSendAppend(state: RaftState, to: NodeId, { evenIfEmpty }: { evenIfEmpty: boolean }): boolean {
  const progress = defined(state.progress.get(to), `member ${to} has progress`)
  if (progress.isPaused) return false
  const prevIndex = progress.next - 1
  const prevTerm = state.log.term(prevIndex)
  if (prevTerm === undefined) return maybeSendSnapshot(state, to, progress)
  // If the inflight window is full, send at most an empty append. Its response frees the window even if all earlier appends were lost.
  const throttled = progress.state === 'replicate' && progress.inflights.full
  const entries = throttled ? [] : state.log.entriesFrom(progress.next, state.config.messageBytesMax)
  if (!entries) return maybeSendSnapshot(state, to, progress)
  if (entries.length === 0 && !evenIfEmpty) return false
  const commit = state.log.committed
  send(state, { type: 'append', ...envelope(state, to), prevIndex, prevTerm, entries, commit })
  progress.sentEntries(entries.length, payloadBytes(entries))
  progress.sentCommit(commit)
  return true
}

function maybeSendSnapshot(state: RaftState, to: NodeId, progress: Progress): boolean {
  if (!progress.recentActive) return false
  const snapshot = state.log.snapshot()
  if (!snapshot) return false
  progress.becomeSnapshot(snapshot.index)
  send(state, { type: 'snapshot', ...envelope(state, to), snapshot })
  return true
}

/** Sends a heartbeat to every follower. The responses echo `readSequence`. */
export function broadcastHeartbeat(state: RaftState, readSequence: number): void {
  for (const [id, progress] of state.progress) {
    if (id === state.id) continue
    // The follower may lack committed entries, so the commit index is capped at its match index.
    const commit = Math.min(progress.match, state.log.committed)
    send(state, { type: 'heartbeat', ...envelope(state, id), commit, readSequence })
    progress.sentCommit(commit)
  }
}

/** Commits the highest index that a quorum has stored, if that entry is from the current term (paper, section 5.4.2). */
export function maybeCommit(state: RaftState): boolean {
  const index = quorumIndex(state.members, (id) => state.progress.get(id)?.match)
  return state.log.maybeCommit({ index, term: state.term })
}
