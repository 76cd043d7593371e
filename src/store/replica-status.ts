/** Builds a replica's response to a status request. */
import { defined } from '../base/assert.js'
import type { ReplicaId } from './peers.js'
import type { ReplicaStatus } from './protocol.js'
import { isVoter } from './raft/membership.js'
import type { RaftStatus } from './raft/node.js'
import { ordinalOf } from './repair/member-id.js'
import type { StoreState } from './state.js'

interface AppliedView {
  readonly state: StoreState
  readonly applied: number
  readonly peers: readonly ReplicaId[]
}

export function replicaStatus(raft: RaftStatus, { state, applied, peers }: AppliedView): ReplicaStatus {
  const { id, role, term, leader, commit, lastIndex, members } = raft
  const { name } = defined(
    peers.find((peer) => peer.id === ordinalOf(id)),
    'a replica is among its peers',
  )
  const { revision, compactRevision, keys, hash, bytes } = state.keyspace
  return {
    id,
    name,
    role: role === 'preCandidate' ? 'pre-candidate' : role === 'follower' && !isVoter(members, id) ? 'learner' : role,
    term,
    leader,
    commitIndex: commit,
    appliedIndex: applied,
    lastIndex,
    revision,
    compactRevision,
    keys,
    hash,
    bytes,
    leases: state.leases.size,
    alarms: state.alarms,
  }
}
