/** The guards of the Raft core: when a member must not campaign, count a response, change the configuration or hand over leadership. */
import t from 'tap'
import { RaftGroup } from '../../../src/cluster/sim/scenarios/raft/group.js'
import { leaveJoint } from '../../../src/store/raft/membership.js'
import { createMemoryStorage } from '../../../src/store/raft/memory-storage.js'
import { confState } from '../../../src/store/raft/types.js'

/** An idle cluster in which member 1 leads term 1 and has committed index 1. */
function elected(options = {}, ids = [1, 2, 3]) {
  const cluster = new RaftGroup('guards', ids, options)
  cluster.node(1).campaign()
  cluster.stabilize()
  return cluster
}

const status = (cluster, id) => cluster.node(id).status()
const change = (type, id, transition = 'auto') => ({ transition, changes: [{ type, id }] })
const noCommit = { commit: 0, commitTerm: 0 }

/** Delivers a message to its receiver, and returns what that member sends as a result. */
function receive(cluster, message) {
  cluster.network = []
  cluster.act(message.to, (node) => node.step(message))
  cluster.settle(message.to)
  return cluster.network
}

/** Proposes at member 1, and lets member 2 store the entries without learning that they are committed. */
function storeUncommitted(cluster, propose) {
  propose(cluster.node(1))
  cluster.settle(1)
  cluster.stabilize([2])
  cluster.network = []
}

t.test('a member does not campaign until it has applied a committed configuration change', async (t) => {
  for (const [title, bytesBefore] of [
    ['as the only unapplied entry', []],
    ['after more than one page of entries', [600_000, 600_000]],
  ]) {
    const cluster = elected()
    storeUncommitted(cluster, (leader) => {
      for (const bytes of bytesBefore) leader.propose(new Uint8Array(bytes))
      leader.proposeConfigChange(change('addLearner', 4))
    })
    const node = cluster.node(2)
    const commit = 2 + bytesBefore.length
    node.step({ type: 'heartbeat', from: 1, to: 2, term: 1, commit, readSequence: 0 })
    node.campaign()
    t.has(node.status(), { role: 'follower', commit, applied: 1 }, title)
    node.step({ type: 'timeoutNow', from: 1, to: 2, term: 1 })
    t.has(node.status(), { role: 'follower', term: 1 }, 'not for a transfer either')
    cluster.settle(2)
    node.campaign()
    t.has(node.status(), { role: 'preCandidate', applied: commit })
  }
})

t.test('a campaign ends when a rejection commits a configuration change, but not a normal entry', async (t) => {
  for (const [preVote, role, type] of [
    [true, 'preCandidate', 'preVoteResponse'],
    [false, 'candidate', 'voteResponse'],
  ]) {
    const afterRejection = (propose) => {
      const cluster = elected({ preVote })
      storeUncommitted(cluster, propose)
      const node = cluster.node(2)
      node.campaign()
      node.step({ type, from: 1, to: 2, term: node.status().term, commit: 2, commitTerm: 1, reject: true })
      return node.status()
    }
    t.has(
      afterRejection((leader) => leader.proposeConfigChange(change('addLearner', 4))),
      { role: 'follower', commit: 2 },
    )
    t.has(
      afterRejection((leader) => leader.propose(new Uint8Array(1))),
      { role, commit: 2 },
    )
  }
})

t.test('the leader replaces a configuration change that is not allowed with an empty entry', async (t) => {
  const cluster = elected()
  const append = (...changes) => {
    const from = status(cluster, 1).lastIndex + 1
    for (const one of changes) cluster.node(1).proposeConfigChange(one)
    cluster.stabilize()
    const entries = cluster
      .node(2)
      .inspect()
      .log.slice(from, from + changes.length, Number.POSITIVE_INFINITY)
    return entries.map(({ type, data }) => (type === 'normal' && data.byteLength === 0 ? 'empty' : type))
  }
  t.same(append(leaveJoint), ['empty'], 'there is no joint configuration to leave')
  t.same(append({ transition: 'auto', changes: [1, 2, 3].map((id) => ({ type: 'remove', id })) }), ['empty'], 'no voter would remain')
  t.same(append(change('remove', 3, 'jointExplicit'), change('remove', 2)), ['config', 'empty'], 'the first change is not yet applied')
  t.same(append(change('addVoter', 4)), ['empty'], 'a simple change in a joint configuration')
  t.same(append(change('addVoter', 4, 'jointExplicit')), ['empty'], 'a second joint configuration')
  t.same(status(cluster, 2).members, { ...confState([1, 2]), votersOutgoing: [1, 2, 3] })
  t.same(append(leaveJoint), ['config'])
  t.same(status(cluster, 2).members, confState([1, 2]))
})

t.test('timeoutNow is sent only once the transferee has the whole log', async (t) => {
  const cluster = elected()
  cluster.propose(1, 'a')
  cluster.propose(1, 'b')
  cluster.stabilize([1, 2])
  const timeouts = (message) =>
    receive(cluster, { from: 3, to: 1, term: 1, ...message })
      .filter(({ type }) => type === 'timeoutNow')
      .map(({ to }) => to)
  cluster.stabilize([3])
  const acknowledge = (index) => timeouts({ type: 'appendResponse', index, reject: false, hintIndex: 0, hintTerm: 0 })
  t.same(timeouts({ type: 'transferLeader', transferee: 3 }), [], 'two entries behind')
  t.same(acknowledge(2), [], 'one entry behind')
  t.same(acknowledge(3), [3])
})

t.test('a repeated transfer request does not extend the time in which proposals are dropped', async (t) => {
  const cluster = elected({ electionTicks: 5, checkQuorum: false })
  const leader = cluster.node(1)
  for (let tick = 0; tick < 5; tick++) {
    leader.transferLeadership(3)
    t.equal(leader.propose(new Uint8Array(1)), 'dropped')
    leader.tick()
  }
  t.equal(leader.propose(new Uint8Array(1)), 'ok')
})

t.test('a candidate that a majority rejects becomes a follower and keeps its vote', async (t) => {
  const cluster = new RaftGroup('guards', [1, 2, 3], { preVote: false })
  cluster.node(1).campaign()
  cluster.settle(1)
  const rejectedBy = (from) => {
    receive(cluster, { type: 'voteResponse', from, to: 1, term: 1, ...noCommit, reject: true })
    return status(cluster, 1)
  }
  t.equal(rejectedBy(2).role, 'candidate')
  t.equal(rejectedBy(2).role, 'candidate', 'a duplicate does not count')
  t.has(rejectedBy(3), { role: 'follower', term: 1, vote: 1, leader: 0 })
})

t.test('a pre-candidate does not count a late vote from its previous election', async (t) => {
  const cluster = elected()
  receive(cluster, { type: 'timeoutNow', from: 1, to: 2, term: 1 })
  cluster.node(2).campaign()
  cluster.settle(2)
  receive(cluster, { type: 'voteResponse', from: 3, to: 2, term: 2, ...noCommit, reject: false })
  t.has(status(cluster, 2), { role: 'preCandidate', term: 2 })
})

t.test('a pre-vote is granted only for a later term', async (t) => {
  const cluster = elected({ checkQuorum: false })
  cluster.node(1).transferLeadership(2)
  cluster.stabilize()
  const responses = (term) =>
    receive(cluster, { type: 'preVote', from: 1, to: 3, term, ...noCommit, lastIndex: 9, lastTerm: 2, transfer: false }).map(
      ({ type, term, reject }) => ({ type, term, reject }),
    )
  t.same(responses(1), [{ type: 'preVoteResponse', term: 2, reject: true }], 'an older term')
  t.same(responses(2), [{ type: 'preVoteResponse', term: 2, reject: true }], 'the current term')
  t.same(responses(3), [{ type: 'preVoteResponse', term: 3, reject: false }])
  t.has(status(cluster, 3), { term: 2, vote: 2, leader: 2 })
})

t.test('a response from outside the configuration is ignored, even in a later term', async (t) => {
  for (const response of [
    { type: 'appendResponse', index: 0, reject: false, hintIndex: 0, hintTerm: 0 },
    { type: 'heartbeatResponse', readSequence: 0 },
    { type: 'voteResponse', ...noCommit, reject: true },
    { type: 'preVoteResponse', ...noCommit, reject: true },
  ]) {
    const cluster = elected()
    receive(cluster, { ...response, from: 9, to: 1, term: 5 })
    t.has(status(cluster, 1), { role: 'leader', term: 1 }, response.type)
    receive(cluster, { ...response, from: 2, to: 1, term: 5 })
    t.has(status(cluster, 1), { role: 'follower', term: 5 }, 'from a member, it deposes the leader')
  }
})

t.test('after reportLogLost(), lost entries do not count towards a quorum and are sent again', async (t) => {
  const cluster = elected({}, [1, 2, 3, 4, 5])
  const leader = cluster.node(1)
  cluster.propose(1, 'a')
  cluster.stabilize([1, 2])
  leader.reportLogLost(2, 2)
  leader.reportLogLost(9, 0)
  t.has(leader.status().progress.get(2), { match: 2, state: 'replicate' }, 'nothing acknowledged was lost')

  const disk = createMemoryStorage({ members: confState([1, 2, 3, 4, 5]) })
  disk.append(leader.inspect().log.slice(1, 2, Number.POSITIVE_INFINITY))
  disk.setHardState({ term: 1, vote: 1, commit: 1 })
  cluster.replaceDisk(2, disk)
  leader.reportLogLost(2, 1)
  cluster.stabilize([1, 3])
  t.equal(leader.status().commit, 1, 'two of five members have the entry')
  leader.tick()
  cluster.stabilize([1, 2, 3])
  t.same(cluster.member(2).machine.data, ['a'])
})

t.test('a follower passes a forwarded proposal on to its leader, or drops it', async (t) => {
  const entries = [{ index: 0, term: 0, type: 'normal', data: new TextEncoder().encode('a') }]
  const proposal = { type: 'propose', from: 3, to: 2, term: 0, entries }
  const cluster = elected()
  t.same(receive(cluster, proposal), [{ ...proposal, to: 1 }])
  cluster.stabilize()
  t.same(cluster.member(3).machine.data, ['a'])
  cluster.node(2).forgetLeader()
  t.same(receive(cluster, proposal), [], 'without a leader')
  t.same(receive(elected({ disableProposalForwarding: true }), proposal), [], 'with forwarding disabled')
})
