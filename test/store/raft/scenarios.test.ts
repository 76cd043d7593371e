/** Tests of whole members, mostly with mock peers, for details that the scripts in scripts/ cannot observe. */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { RaftGroup } from '../../../src/cluster/sim/scenarios/raft/group.js'
import type { RaftOptions } from '../../../src/store/raft/config.js'
import { createMemoryStorage, type MemoryStorage } from '../../../src/store/raft/memory-storage.js'
import { createRaftNode, type RaftNode } from '../../../src/store/raft/node.js'
import type { ReadState } from '../../../src/store/raft/ready.js'
import { type ConfState, confState, type Entry, type HardState, type Message } from '../../../src/store/raft/types.js'

const entry = (index: number, term: number): Entry => ({ index, term, type: 'normal', data: new TextEncoder().encode(`${term}.${index}`) })
const log = (...terms: number[]): Entry[] => terms.map((term, at) => entry(at + 1, term))
const text = (data: string): Uint8Array => new TextEncoder().encode(data)

interface TestMember {
  readonly node: RaftNode
  readonly disk: MemoryStorage
  /** Processes all Readys, and returns the sent messages and completed reads. */
  settle(): { messages: Message[]; reads: ReadState[] }
}

/** Creates member 1. The test sends the messages of its peers. */
function createMember(
  options: Partial<RaftOptions>,
  stored: { hardState?: HardState; members?: ConfState; entries?: Entry[] } = {},
): TestMember {
  const disk = createMemoryStorage({ members: confState([1, 2, 3]), ...stored })
  const node = createRaftNode({ id: 1, ...options }, disk, createRandom(1))
  const settle = (): { messages: Message[]; reads: ReadState[] } => {
    const messages: Message[] = []
    const reads: ReadState[] = []
    while (node.hasReady()) {
      const ready = node.ready()
      if (ready.snapshot) disk.applySnapshot(ready.snapshot)
      disk.append(ready.entries)
      if (ready.hardState) disk.setHardState(ready.hardState)
      messages.push(...ready.messages, ...ready.messagesAfterPersist)
      reads.push(...ready.readStates)
      node.advance(ready)
      node.check()
    }
    return { messages, reads }
  }
  return { node, disk, settle }
}

const noCommit = { commit: 0, commitTerm: 0 }
const vote = (from: number, term: number, reject = false): Message => ({ type: 'voteResponse', from, to: 1, term, reject, ...noCommit })
const accept = (from: number, term: number, index: number): Message => ({
  type: 'appendResponse',
  from,
  to: 1,
  term,
  index,
  reject: false,
  hintIndex: 0,
  hintTerm: 0,
})

/** Elects member 1 with the vote of member 2. */
function elect(member: TestMember): void {
  member.node.campaign()
  member.settle()
  member.node.step(vote(2, member.node.status().term))
  member.settle()
}

t.test('a voter compares terms before lengths, and votes once per term', async (t) => {
  const requestVote = (from: number, term: number, lastIndex: number, lastTerm: number): Message => ({
    type: 'vote',
    from,
    to: 1,
    term,
    lastIndex,
    lastTerm,
    transfer: false,
    ...noCommit,
  })
  const voter = createMember({}, { hardState: { term: 2, vote: 0, commit: 0 }, entries: log(1, 2, 2) })
  const responseTo = (message: Message): unknown => {
    voter.node.step(message)
    return voter.settle().messages.find((m) => m.type === 'voteResponse')
  }
  t.match(responseTo(requestVote(2, 3, 9, 1)), { reject: true }, 'a longer log with an earlier term is rejected')
  t.match(responseTo(requestVote(3, 3, 1, 3)), { reject: false }, 'a shorter log with a later term is accepted')
  t.match(responseTo(requestVote(2, 3, 9, 9)), { reject: true }, 'a second candidate in the same term is rejected')
  t.match(responseTo(requestVote(3, 3, 1, 3)), { reject: false }, 'the same candidate gets the vote again')
  const restarted = createMember({}, { hardState: voter.disk.initialState().hardState, entries: log(1, 2, 2) })
  restarted.node.step(requestVote(2, 3, 9, 9))
  t.match(restarted.settle().messages, [{ type: 'voteResponse', reject: true }], 'the vote survives a restart')
})

t.test("votes and acknowledgements wait for the disk, but the leader's appends do not", async (t) => {
  const member = createMember({ preVote: false })
  member.node.step({ type: 'vote', from: 2, to: 1, term: 1, lastIndex: 0, lastTerm: 0, transfer: false, ...noCommit })
  const ready = member.node.ready()
  t.match(ready, {
    mustSync: true,
    hardState: { term: 1, vote: 2 },
    messages: { length: 0 },
    messagesAfterPersist: [{ type: 'voteResponse' }],
  })
  member.disk.setHardState(ready.hardState ?? member.disk.initialState().hardState)
  member.node.advance(ready)

  const leader = createMember({ preVote: false })
  elect(leader)
  leader.node.propose(text('x'))
  const write = leader.node.ready()
  leader.disk.append(write.entries)
  t.equal(write.entries.length, 1)
  t.equal(write.messagesAfterPersist.length, 0)
  leader.node.step(accept(2, 1, 2))
  t.equal(leader.node.status().commit, 1, 'the leader does not count itself before its disk has the entry')
  leader.node.advance(write)
  t.equal(leader.node.status().commit, 2)
  t.equal(leader.node.ready().mustSync, false, 'a commit alone needs no sync')
})

t.test('reads', async (t) => {
  const echo = (from: number, readSequence: number): Message => ({ type: 'heartbeatResponse', from, to: 1, term: 1, readSequence })

  t.test("wait for the term's first commit, and then for a quorum", async (t) => {
    const leader = createMember({ preVote: false })
    elect(leader)
    leader.node.readIndex('early')
    leader.node.step(echo(2, 0))
    t.strictSame(leader.settle().reads, [])
    leader.node.step(accept(2, 1, 1))
    const sent = leader.settle()
    t.strictSame(sent.reads, [], 'committed, but not yet confirmed')
    const beat = sent.messages.find((m) => m.type === 'heartbeat')
    leader.node.step(echo(2, beat?.type === 'heartbeat' ? beat.readSequence : 0))
    t.strictSame(leader.settle().reads, [{ index: 1, context: 'early' }])
  })

  t.test('at a paused leader are not confirmed by responses from before the pause', async (t) => {
    const leader = createMember({ preVote: false })
    elect(leader)
    leader.node.step(accept(2, 1, 1))
    leader.settle()
    leader.node.readIndex('one')
    const beat = leader.settle().messages.find((m) => m.type === 'heartbeat')
    const old = echo(2, beat?.type === 'heartbeat' ? beat.readSequence : 0)
    leader.node.step(old)
    t.strictSame(leader.settle().reads, [{ index: 1, context: 'one' }])
    leader.node.readIndex('one')
    leader.node.step(old)
    leader.node.step({ ...old, from: 3 })
    t.strictSame(leader.settle().reads, [], 'a reused context is a new attempt')
  })

  t.test('at a deposed leader never complete, and a follower forwards them to the leader', async (t) => {
    const cluster = new RaftGroup('reads', [1, 2, 3])
    cluster.act(1, (node) => node.campaign())
    cluster.stabilize()
    for (const pair of ['1>2', '2>1', '1>3', '3>1']) cluster.cut.add(pair)
    for (let tick = 0; tick < 40 && cluster.leaderNow?.id === 1; tick++) {
      for (const id of [2, 3]) cluster.act(id, (node) => node.tick())
      cluster.stabilize()
    }
    const leader = cluster.leaderNow?.id ?? 0
    t.not(leader, 1)
    cluster.propose(leader, 'newer')
    cluster.stabilize()
    cluster.read(1, 'stale')
    cluster.stabilize()
    t.equal(cluster.readsAnswered, 0)
    cluster.read(leader === 2 ? 3 : 2, 'through a follower')
    cluster.stabilize()
    t.equal(cluster.readsAnswered, 1)
    cluster.cut.clear()
    cluster.act(1, (node) => node.tick())
    cluster.stabilize()
    t.equal(cluster.readsAnswered, 1, 'the stale read does not complete after the partition heals')
  })

  t.test("in a single-member cluster wait for the term's first commit", async (t) => {
    const single = createMember({}, { members: confState([1]), entries: log(1, 1, 1), hardState: { term: 1, vote: 1, commit: 1 } })
    single.node.campaign()
    single.node.readIndex('now')
    single.settle()
    single.node.readIndex('later')
    t.strictSame(single.settle().reads, [{ index: 4, context: 'later' }], 'entries acknowledged before a restart are not missed')
  })
})

t.test('a member that rejoins after a partition does not depose the leader', async (t) => {
  const cluster = new RaftGroup('prevote', [1, 2, 3])
  cluster.act(1, (node) => node.campaign())
  cluster.stabilize()
  for (const pair of ['1>3', '2>3']) cluster.cut.add(pair)
  for (let tick = 0; tick < 60; tick++) {
    for (const id of [1, 2, 3]) cluster.act(id, (node) => node.tick())
    cluster.stabilize()
  }
  t.match(cluster.node(1).status(), { role: 'leader', term: 1 }, 'a member that can send but not receive disrupts nothing')
  cluster.cut.clear()
  for (let tick = 0; tick < 3; tick++) {
    for (const id of [1, 2, 3]) cluster.act(id, (node) => node.tick())
    cluster.stabilize()
  }
  t.match(cluster.node(3).status(), { role: 'follower', term: 1, leader: 1 })
})

t.test('a leader steps down if no quorum responds', async (t) => {
  const leader = createMember({ preVote: false, electionTicks: 10 })
  elect(leader)
  for (let tick = 0; tick < 20; tick++) leader.node.tick()
  t.match(leader.node.status(), { role: 'follower', leader: 0, term: 1 })
})

t.test('leadership is transferred to a member that has the whole log, and proposals are dropped meanwhile', async (t) => {
  const cluster = new RaftGroup('transfer', [1, 2, 3])
  cluster.act(1, (node) => node.campaign())
  cluster.stabilize()
  cluster.act(2, (node) => node.transferLeadership(3))
  cluster.stabilize()
  t.match(cluster.node(3).status(), { role: 'leader', term: 2 }, 'a follower forwards the transfer request')

  const leader = createMember({ preVote: false })
  elect(leader)
  leader.node.transferLeadership(3)
  t.equal(leader.node.propose(text('x')), 'dropped')
  for (let tick = 0; tick < 10; tick++) {
    leader.node.step({ type: 'heartbeatResponse', from: 2, to: 1, term: 1, readSequence: 0 })
    leader.node.tick()
  }
  t.equal(leader.node.propose(text('x')), 'ok', 'the transfer is aborted after electionTicks')
})

t.test('a learner does not count toward the quorum and does not campaign', async (t) => {
  const leader = createMember({ preVote: false }, { members: confState([1, 2], [3]) })
  elect(leader)
  leader.node.step(accept(3, 1, 1))
  t.equal(leader.node.status().commit, 0)
  const learner = createMember({}, { members: confState([2, 3], [1]) })
  for (let tick = 0; tick < 60; tick++) learner.node.tick()
  learner.node.campaign()
  t.match(learner.node.status(), { role: 'follower', term: 0 })
})

t.test('proposals over the uncommitted limit are dropped until earlier ones are applied', async (t) => {
  const leader = createMember({ preVote: false, uncommittedBytesMax: 10 })
  elect(leader)
  t.equal(leader.node.propose(text('123456')), 'ok')
  t.equal(leader.node.propose(text('123456')), 'dropped')
  leader.settle()
  leader.node.step(accept(2, 1, 2))
  leader.settle()
  t.equal(leader.node.propose(text('123456')), 'ok')
})

t.test('a slow follower receives no more than its inflight window', async (t) => {
  const leader = createMember({ preVote: false, inflightMessagesMax: 2 })
  elect(leader)
  leader.node.step(accept(2, 1, 1))
  leader.settle()
  for (let at = 0; at < 9; at++) leader.node.propose(text('x'))
  const carried = (): number => leader.settle().messages.filter((m) => m.type === 'append' && m.to === 2 && m.entries.length > 0).length
  t.equal(carried(), 2)
  leader.node.step(accept(2, 1, 3))
  t.equal(carried(), 1, 'one message carries all remaining entries')
})

t.test('the completion of an earlier write is not mistaken for that of a later one', async (t) => {
  const member = createMember({ asyncStorageWrites: true })
  const append = (from: number, term: number, entries: Entry[], prev: number): Message => ({
    type: 'append',
    from,
    to: 1,
    term,
    prevIndex: prev,
    prevTerm: prev,
    entries,
    commit: 0,
  })
  const end = (): number => member.node.inspect().log.unstable.offset
  member.node.step(append(2, 1, [entry(1, 1)], 0))
  const first = member.node.ready()
  member.node.step(append(3, 2, [entry(1, 2)], 0))
  const second = member.node.ready()
  // A leader of term 3 restores the entry of term 1. The first write stored that same entry, but the second write will overwrite it.
  member.node.step(append(2, 3, [entry(1, 1)], 0))
  const third = member.node.ready()
  for (const [ready, offset] of [
    [first, 1],
    [second, 1],
    [third, 2],
  ] as const) {
    member.disk.append(ready.append?.entries ?? [])
    for (const response of ready.append?.responses ?? []) if (response.to === 1) member.node.step(response)
    t.equal(end(), offset)
  }
})

t.test('a member accepts a snapshot that predates the change that added it', async (t) => {
  const joiner = createMember({ id: 1 }, { members: confState([]) })
  joiner.node.step({
    type: 'snapshot',
    from: 2,
    to: 1,
    term: 3,
    snapshot: { index: 5, term: 2, members: confState([2]), data: new Uint8Array() },
  })
  t.match(joiner.settle().messages, [{ type: 'appendResponse', index: 5, reject: false }])
  t.match(joiner.node.status(), { commit: 5, applied: 5, members: { voters: [2] } })
})

t.test('members with different configurations still elect a leader', async (t) => {
  // Member 1 was removed and has the longer log. Member 2 does not know that the removal is committed, so it still needs member 1's vote.
  const remove: Entry = { index: 2, term: 1, type: 'config', data: text('{"transition":"auto","changes":[{"type":"remove","id":1}]}') }
  const cluster = new RaftGroup('news', [1, 2])
  for (const id of [1, 2]) {
    cluster.crash(id)
    cluster.member(id).disk.append([entry(1, 1), remove, ...(id === 1 ? [entry(3, 1)] : [])])
    cluster.member(id).disk.setHardState({ term: 1, vote: 1, commit: id === 1 ? 2 : 1 })
    cluster.start(id)
  }
  cluster.stabilize()
  for (let tick = 0; tick < 40; tick++) {
    for (const id of [1, 2]) cluster.act(id, (node) => node.tick())
    cluster.stabilize()
  }
  t.match(cluster.node(2).status(), { role: 'leader', members: { voters: [2] } })
})
