/** The role that a replica reports, given its view of the membership. */
import t from 'tap'
import type { RaftStatus } from '../../src/store/raft/node.js'
import type { ConfState } from '../../src/store/raft/types.js'
import { replicaStatus } from '../../src/store/replica-status.js'
import { StoreState } from '../../src/store/state.js'

function roleOf(role: RaftStatus['role'], members: Partial<ConfState>): string {
  const raft: RaftStatus = {
    id: 2,
    role,
    term: 1,
    vote: 0,
    leader: 1,
    commit: 0,
    applied: 0,
    firstIndex: 1,
    lastIndex: 0,
    transferee: 0,
    members: { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false, ...members },
    progress: new Map(),
  }
  return replicaStatus(raft, { state: new StoreState(), applied: 0, peers: [{ id: 2, name: 'store-2' }] }).role
}

t.test('a follower that does not know that it can vote reports itself as a learner', async (t) => {
  t.equal(roleOf('follower', {}), 'learner')
  t.equal(roleOf('follower', { voters: [1], learners: [2] }), 'learner')
  t.equal(roleOf('follower', { voters: [1, 2] }), 'follower')
  t.equal(
    roleOf('follower', { voters: [1], votersOutgoing: [1, 2], learnersNext: [2] }),
    'follower',
    'an outgoing voter votes until the change completes',
  )
  t.equal(roleOf('leader', { voters: [1] }), 'leader', 'a leader stays one until its removal is committed')
})
