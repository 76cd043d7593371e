/** Unit tests for the parts of the Raft core: quorums, inflights, progress, the log, the memory storage, membership and the read queue. */
import t from 'tap'
import { Inflights } from '../../../src/store/raft/inflights.js'
import { RaftLog } from '../../../src/store/raft/log.js'
import { type ConfigChange, changeMembers, decodeConfigChange, encodeConfigChange, leaveJoint } from '../../../src/store/raft/membership.js'
import { createMemoryStorage } from '../../../src/store/raft/memory-storage.js'
import { checkProgress, Progress } from '../../../src/store/raft/progress.js'
import { majorityIndex, majorityVote, quorumIndex, quorumVote } from '../../../src/store/raft/quorum.js'
import { ReadQueue } from '../../../src/store/raft/read-index.js'
import { type ConfState, confState, type Entry } from '../../../src/store/raft/types.js'

const entry = (index: number, term: number, bytes = 0): Entry => ({ index, term, type: 'normal', data: new Uint8Array(bytes) })
const entries = (terms: readonly number[], from = 1): Entry[] => terms.map((term, at) => entry(from + at, term))
const joint = (voters: number[], votersOutgoing: number[]): ConfState => ({ ...confState(voters), votersOutgoing })
const unbounded = Number.POSITIVE_INFINITY

t.test('a quorum is a majority of each half of the configuration', async (t) => {
  const index = (...acked: number[]): number =>
    majorityIndex(
      acked.map((_, at) => at),
      (id) => acked[id],
    )
  t.equal(index(), unbounded, 'an empty half imposes no limit')
  t.equal(index(7), 7)
  t.equal(index(7, 5), 5, 'two voters must both have the entry')
  t.equal(index(1, 9, 5), 5)
  t.equal(index(9, 9, 1, 0), 1, 'two of four voters are not a majority')
  t.equal(index(1, 2, 3, 4, 5), 3)
  t.equal(
    majorityIndex([1, 2, 3], (id) => (id === 1 ? 4 : undefined)),
    0,
    'a voter that has not responded counts as 0',
  )
  t.equal(
    quorumIndex(joint([1, 2, 3], [4, 5, 6]), (id) => (id < 4 ? 9 : 3)),
    3,
    'both halves must have the entry',
  )
  const votes = new Map([
    [1, true],
    [2, true],
    [3, false],
  ])
  t.equal(majorityVote([1, 2, 3], votes), 'won')
  t.equal(majorityVote([1, 2, 3, 4], votes), 'pending')
  t.equal(majorityVote([1, 3, 4], votes), 'pending')
  t.equal(majorityVote([1, 3], votes), 'lost', 'a tie is lost')
  t.equal(quorumVote(joint([1, 2], [3]), votes), 'lost')
  t.equal(quorumVote(joint([1, 2], [4]), votes), 'pending')
  t.equal(quorumVote(joint([1, 2], [2]), votes), 'won')
})

t.test('the inflight window is limited in messages and bytes', async (t) => {
  const window = new Inflights(3, 100)
  for (const index of [2, 4, 6]) window.add(index, 10)
  t.ok(window.full, 'the message limit is reached')
  t.throws(() => window.add(8, 1))
  window.freeTo(1)
  t.equal(window.count, 3, 'an index before the window frees nothing')
  window.freeTo(5)
  t.equal(window.count, 1)
  window.add(7, 95)
  t.ok(window.full, 'the byte limit is reached, and the last message may exceed it')
  window.check()
  window.freeTo(99)
  t.equal(window.count, 0)
  t.notOk(window.full)
})

t.test('progress follows acknowledgements and rejections in each state', async (t) => {
  const make = (match: number, next: number): Progress =>
    new Progress({ match, next, learner: false, inflightMessagesMax: 2, inflightBytesMax: unbounded })

  const probe = make(0, 10)
  probe.sentEntries(3, 30)
  t.ok(probe.isPaused, 'a probe sends one append with entries at a time')
  t.notOk(probe.maybeDecreaseTo(5, 3), 'a rejection of another append is ignored')
  t.ok(probe.maybeDecreaseTo(9, 4))
  t.equal(probe.next, 5, 'next follows the hint')
  t.notOk(probe.isPaused)
  t.ok(probe.maybeUpdate(6))
  t.notOk(probe.maybeUpdate(4), 'match never decreases')
  t.equal(probe.match, 6)

  const replicate = make(3, 4)
  replicate.becomeReplicate()
  replicate.sentEntries(2, 20)
  replicate.sentEntries(1, 10)
  t.equal(replicate.next, 7, 'next advances before the responses arrive')
  t.ok(replicate.isPaused, 'the window is full')
  checkProgress(replicate, 10)
  t.notOk(replicate.maybeDecreaseTo(2, 0), 'a rejection below match is stale')
  t.ok(replicate.maybeDecreaseTo(5, 4))
  t.equal(replicate.next, 4, 'next returns to match + 1')

  const snapshot = make(1, 2)
  snapshot.becomeSnapshot(20)
  t.ok(snapshot.isPaused)
  snapshot.becomeProbe()
  t.equal(snapshot.next, 21, 'replication resumes after the snapshot')
  checkProgress(snapshot, 20)
})

t.test('log', async (t) => {
  const make = (terms: readonly number[]): RaftLog => {
    const log = new RaftLog(createMemoryStorage(), unbounded)
    log.append(entries(terms))
    return log
  }
  const terms = (log: RaftLog): (number | undefined)[] => Array.from({ length: log.lastIndex }, (_, at) => log.term(at + 1))

  t.test('an append whose entries all match truncates nothing', async (t) => {
    const log = make([1, 1, 2, 2])
    t.equal(log.maybeAppend({ index: 1, term: 1 }, [entry(2, 1)], 0), 2)
    t.strictSame(terms(log), [1, 1, 2, 2])
    t.equal(log.maybeAppend({ index: 0, term: 0 }, [], 0), 0, 'an empty append truncates nothing')
    t.strictSame(terms(log), [1, 1, 2, 2])
  })
  t.test('the first conflicting entry truncates the log', async (t) => {
    const log = make([1, 1, 2, 2])
    t.equal(log.maybeAppend({ index: 1, term: 1 }, [entry(2, 1), entry(3, 3)], 9), 3)
    t.strictSame(terms(log), [1, 1, 3])
    t.equal(log.committed, 3, 'the commit index stops at the last entry sent')
    t.throws(() => log.append([entry(3, 4)]), 'a committed entry is never replaced')
  })
  t.test('the commit index does not pass the entries that the append matched', async (t) => {
    const log = make([1, 1, 2, 2])
    log.maybeAppend({ index: 0, term: 0 }, [entry(1, 1)], 4)
    t.equal(log.committed, 1)
  })
  t.test('an append is rejected if the log lacks its previous entry', async (t) => {
    const log = make([1, 1])
    t.equal(log.maybeAppend({ index: 2, term: 2 }, [], 2), undefined)
    t.equal(log.maybeAppend({ index: 3, term: 1 }, [], 2), undefined)
    t.equal(log.committed, 0)
  })
  t.test('logs are compared by last term, then by length', async (t) => {
    const log = make([1, 2, 2])
    t.ok(log.isUpToDate({ index: 1, term: 3 }), 'a shorter log with a later term is up to date')
    t.notOk(log.isUpToDate({ index: 9, term: 1 }), 'a longer log with an earlier term is not')
    t.ok(log.isUpToDate({ index: 3, term: 2 }))
    t.notOk(log.isUpToDate({ index: 2, term: 2 }))
  })
  t.test("a rejection's hint skips whole terms", async (t) => {
    const log = make([1, 1, 3, 3, 3, 5])
    t.strictSame(log.findConflictByTerm(6, 4), { index: 5, term: 3 })
    t.strictSame(log.findConflictByTerm(5, 2), { index: 2, term: 1 })
    t.strictSame(log.findConflictByTerm(2, 0), { index: 0, term: 0 })
  })
  t.test('a completed write does not mark a replaced entry as durable', async (t) => {
    const log = make([1, 1, 1])
    log.unstable.accept()
    log.maybeAppend({ index: 1, term: 1 }, [entry(2, 2)], 0)
    log.unstable.stableTo(3, 1)
    t.equal(log.unstable.offset, 1)
    t.strictSame(
      log.unstable.nextEntries.map((e) => e.index),
      [2],
      'the replacement is written next',
    )
    log.unstable.stableTo(2, 2)
    t.equal(log.unstable.offset, 3)
    log.check()
  })
  t.test('slice() spans durable and unstable entries, within a byte limit', async (t) => {
    const storage = createMemoryStorage({ entries: [entry(1, 1, 100), entry(2, 1, 100)] })
    const log = new RaftLog(storage, unbounded)
    log.append([entry(3, 1, 100), entry(4, 1, 100)])
    const indexes = (bytes: number): number[] | undefined => log.slice(1, 5, bytes)?.map((e) => e.index)
    t.strictSame(indexes(unbounded), [1, 2, 3, 4])
    t.strictSame(indexes(0), [1], 'at least one entry is returned')
    t.strictSame(indexes(360), [1, 2, 3])
  })
})

t.test('the memory storage appends, compacts and applies snapshots', async (t) => {
  const storage = createMemoryStorage({ members: confState([1, 2, 3]) })
  storage.append(entries([1, 1, 2, 2]))
  storage.append(entries([3], 3))
  t.equal(storage.lastIndex(), 3, 'an append replaces all entries from its index on')
  storage.createSnapshot(2, confState([1]), new Uint8Array([7]))
  storage.compact(1)
  t.equal(storage.firstIndex(), 2)
  t.equal(storage.term(1), 1, 'the term of the last compacted entry is kept')
  t.equal(storage.term(0), undefined)
  t.throws(() => storage.compact(3), 'not beyond the snapshot')
  storage.applySnapshot({ index: 9, term: 4, members: confState([1]), data: new Uint8Array() })
  t.equal(storage.firstIndex(), 10)
  t.equal(storage.lastIndex(), 9)
  t.throws(() => storage.append([entry(11, 4)]), 'no gaps')
})

t.test('membership changes are simple or joint, and invalid ones are refused', async (t) => {
  const change = (
    transition: ConfigChange['transition'],
    ...changes: [ConfigChange['changes'][number]['type'], number][]
  ): ConfigChange => ({
    transition,
    changes: changes.map(([type, id]) => ({ type, id })),
  })
  const after = (members: ConfState, by: ConfigChange): unknown => {
    const result = changeMembers(members, by)
    return result.type === 'changed' ? result.members : result.reason
  }
  const three = confState([1, 2, 3])
  t.strictSame(after(three, change('auto', ['addVoter', 4])), confState([1, 2, 3, 4]))
  t.strictSame(after(three, change('auto', ['addLearner', 3])), confState([1, 2], [3]), 'a voter becomes a learner')
  t.strictSame(after(confState([1]), change('auto', ['remove', 1])), 'removed all voters')
  const swap = change('auto', ['addVoter', 4], ['addLearner', 3], ['remove', 2])
  const both = { voters: [1, 4], votersOutgoing: [1, 2, 3], learners: [], learnersNext: [3], autoLeave: true }
  t.strictSame(after(three, swap), both, 'several changes enter a joint configuration, in which a demoted voter is not yet a learner')
  t.strictSame(after(both, change('auto', ['remove', 1])), "can't apply simple config change in joint config")
  t.strictSame(after(both, leaveJoint), confState([1, 4], [3]))
  t.strictSame(after(three, leaveJoint), "can't leave a non-joint config")
  t.strictSame(decodeConfigChange(encodeConfigChange(swap)), swap)
  t.strictSame(decodeConfigChange(encodeConfigChange(leaveJoint)), leaveJoint)
})

t.test('a read is confirmed by responses to its own heartbeat or a later one, never an earlier one', async (t) => {
  const queue = new ReadQueue()
  const members = confState([1, 2, 3])
  const first = queue.add({ from: 1, context: 'a', index: 5 })
  t.strictSame(queue.echo(1, first, members), [])
  t.strictSame(
    queue.echo(2, first, members).map((read) => read.context),
    ['a'],
  )
  const second = queue.add({ from: 1, context: 'a', index: 9 })
  queue.echo(1, second, members)
  t.strictSame(queue.echo(3, first, members), [], 'a reused context is a new attempt')
  t.strictSame(
    queue.echo(3, second, members).map((read) => read.index),
    [9],
  )
})
