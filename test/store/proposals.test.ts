/** Pending writes and reads get the right outcome when messages are duplicated, late or from before a restart. */
import t from 'tap'
import { codeOf } from '../../src/base/errors.js'
import { createRandom } from '../../src/base/random.js'
import { type AppliedBatch, applyEntry } from '../../src/store/apply.js'
import { createForwarding } from '../../src/store/forwarding.js'
import type { PeerMessage } from '../../src/store/peer-message.js'
import type { Peers } from '../../src/store/peers.js'
import { createProposals, type Offer, type OfferedBatch } from '../../src/store/proposals.js'
import { createMemoryStorage } from '../../src/store/raft/memory-storage.js'
import { createRaftNode, type RaftNode } from '../../src/store/raft/node.js'
import { confState } from '../../src/store/raft/types.js'
import { createReads } from '../../src/store/reads.js'
import { Slabs } from '../../src/store/slabs.js'
import { StoreState } from '../../src/store/state.js'
import { put } from '../support/store-harness.js'

const settled = async (promise: Promise<unknown>): Promise<string> => {
  const result = await Promise.race([promise.then(() => 'ok', codeOf), new Promise((resolve) => setImmediate(() => resolve('waits')))])
  return String(result)
}

/** Marks a promise's rejection as handled, so that it can be checked later. */
function awaited<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => {})
  return promise
}

/** Creates the proposals of replica 1 in its second life, with a manual clock and a record of the offered batches. */
function proposing() {
  const clock = { now: 0 }
  const offered: { number: number; data: Uint8Array }[] = []
  const proposals = createProposals({ replica: 1, life: 2, monotonic: () => clock.now, noLeaderMs: 100, lostMs: 200, unknownMs: 1000 })
  const offer =
    (term: number): Offer =>
    (batch) => {
      offered.push(batch)
      return { type: 'offered', term }
    }
  const applied = (at: number): AppliedBatch => {
    const data = offered[at]?.data ?? new Uint8Array()
    return applyEntry(new StoreState(), { index: 1, term: 1, type: 'normal', data }) as AppliedBatch
  }
  return {
    clock,
    offered,
    proposals,
    offer,
    applied,
    submit: (key: string) => awaited(proposals.submit({ type: 'txn', txn: put(key, '') })),
  }
}

t.test('commands of one round share a batch, and each gets its own outcome', async (t) => {
  const { offered, proposals, offer, applied, submit } = proposing()
  const results = ['a', 'b', 'c'].map(submit)
  proposals.flush(offer(1))
  t.equal(offered.length, 1)
  t.equal(proposals.pending, 3)
  proposals.applied(applied(0))
  const outcomes = await Promise.all(results)
  t.same(
    outcomes.map((outcome) => outcome.type === 'txn' && outcome.result.revision),
    [2, 3, 4],
  )
  t.equal(proposals.pending, 0)
})

t.test('a batch with the same number from another life or replica is ignored', async (t) => {
  const { proposals, offer, applied, submit } = proposing()
  const answer = submit('a')
  proposals.flush(offer(1))
  const { id, outcomes } = applied(0)
  proposals.applied({ id: { ...id, life: 1 }, outcomes })
  proposals.applied({ id: { ...id, replica: 2 }, outcomes })
  proposals.refused(1, [id.number])
  t.equal(await settled(answer), 'waits')
  proposals.applied({ id, outcomes })
  t.equal(await settled(answer), 'ok')
})

t.test('a later term requeues a batch under a new number, and the old number is ignored', async (t) => {
  const { offered, proposals, offer, applied, submit } = proposing()
  const answer = submit('a')
  proposals.flush(offer(3))
  proposals.termReached(3)
  proposals.flush(offer(3))
  t.equal(offered.length, 1, 'its own term does not requeue it')
  proposals.termReached(4)
  proposals.flush(offer(4))
  t.equal(offered.length, 2)
  t.not(offered[0]?.number, offered[1]?.number)
  proposals.applied(applied(0))
  t.equal(await settled(answer), 'waits')
  proposals.applied(applied(1))
  t.equal(await settled(answer), 'ok')
})

t.test("a rejected batch is offered again, and a snapshot makes an offered batch's outcome unknown", async (t) => {
  const { offered, proposals, offer, submit } = proposing()
  const answer = submit('a')
  proposals.flush(offer(1))
  proposals.refused(2, [offered[0]?.number ?? 0])
  const waiting = submit('b')
  proposals.flush((batch) => (offered.length === 1 ? offer(1)(batch) : { type: 'notNow' }))
  t.equal(offered.length, 2)
  proposals.snapshotInstalled()
  t.equal(await settled(answer), 'LeaderChanged')
  t.equal(await settled(waiting), 'waits', 'a batch that was not offered keeps waiting')
})

t.test('a batch times out as failed if it was never offered, and as unknown if it was', async (t) => {
  const { clock, proposals, offer, submit } = proposing()
  const sent = submit('a')
  proposals.flush(offer(1))
  const unsent = submit('b')
  proposals.flush(() => ({ type: 'notNow' }))
  clock.now = 100
  const repeated: string[] = []
  const repeat = (batch: OfferedBatch, term: number): void => void repeated.push(`${batch.number} of term ${term}`)
  proposals.expire(repeat)
  t.same([await settled(sent), await settled(unsent)], ['waits', 'NoLeader'])
  t.same(repeated, [])
  for (const now of [200, 399, 400]) {
    clock.now = now
    proposals.expire(repeat)
  }
  t.same(repeated, ['1 of term 1', '1 of term 1'], 'a possibly lost batch is resent with the same number and term')
  clock.now = 1000
  proposals.expire(repeat)
  t.equal(await settled(sent), 'LeaderChanged')
})

/** Creates a single-voter leader, and records what it sends. */
function leading(): { node: RaftNode; sent: PeerMessage[]; peers: Peers; proposed: () => number } {
  const storage = createMemoryStorage({ members: confState([1]) })
  const node = createRaftNode({ id: 1 }, storage, createRandom(1))
  node.campaign()
  let proposed = 0
  const drain = (): void => {
    while (node.hasReady()) {
      const ready = node.ready()
      storage.append(ready.entries)
      proposed += ready.entries.filter((entry) => entry.data.length > 0).length
      if (ready.hardState) storage.setHardState(ready.hardState)
      node.advance(ready)
    }
  }
  drain()
  const sent: PeerMessage[] = []
  const peers: Peers = { send: (_to, message) => sent.push(message), flush: () => {}, idOf: () => 2, ref: () => undefined, running: 1 }
  return {
    node,
    sent,
    peers,
    proposed: () => {
      drain()
      return proposed
    },
  }
}

t.test('a leader proposes each batch for its term once, and ignores other terms', async (t) => {
  const { node, sent, peers, proposed } = leading()
  const forwarding = createForwarding({ id: 1, life: 1, node, peers, slabs: new Slabs() })
  const { term } = node.status()
  const batch = (number: number) => ({ number, data: new Uint8Array([number]) })
  const forward = (message: { term?: number; life?: number; numbers: number[] }): void =>
    forwarding.receive(2, { type: 'forward', term: message.term ?? term, life: message.life ?? 5, batches: message.numbers.map(batch) })
  forward({ numbers: [1, 2] })
  t.equal(proposed(), 2)
  forward({ numbers: [2, 1] })
  t.equal(proposed(), 2, 'a duplicate is not proposed again')
  t.same(sent, [], 'a duplicate is not rejected')
  forward({ numbers: [4] })
  forward({ numbers: [3] })
  t.equal(proposed(), 4, 'order does not matter')
  forward({ numbers: [7], term: term - 1 })
  forward({ numbers: [8], term: term + 1 })
  t.equal(proposed(), 4, 'batches for other terms are not proposed')
  t.same(sent, [], 'they are not rejected either, because a duplicate would then be written twice')
  forward({ numbers: [1], life: 6 })
  t.equal(proposed(), 5, "numbers start again in the sender's next life")
  forward({ numbers: [3, 4], life: 5 })
  t.equal(proposed(), 5, 'a late duplicate from an earlier life is not proposed again')
})

t.test('reads share a round, but never one that started before them', async (t) => {
  const clock = { now: 0 }
  const contexts: string[] = []
  const reads = createReads({ prefix: '1.1.', monotonic: () => clock.now, lostMs: 100, noLeaderMs: 1000 })
  const ask = (context: string): boolean => contexts.push(context) > 0
  const early = [reads.wait(), reads.wait()]
  reads.flush(ask)
  const late = reads.wait()
  reads.flush(ask)
  t.equal(contexts.length, 1)
  reads.confirmed(contexts[0] ?? '', 0)
  t.same(await Promise.all(early.map(settled)), ['ok', 'ok'])
  t.equal(await settled(late), 'waits')
  reads.flush(ask)
  reads.confirmed(contexts[1] ?? '', 5)
  t.equal(await settled(late), 'waits', 'a read waits until its index is applied')
  reads.applied(4)
  t.equal(await settled(late), 'waits')
  reads.applied(5)
  t.equal(await settled(late), 'ok')
})

t.test('a lost round is retried, and a response to its old context is ignored', async (t) => {
  const clock = { now: 0 }
  const contexts: string[] = []
  const reads = createReads({ prefix: '1.1.', monotonic: () => clock.now, lostMs: 100, noLeaderMs: 1000 })
  const ask = (context: string): boolean => contexts.push(context) > 0
  const read = reads.wait()
  reads.flush(ask)
  clock.now = 100
  reads.expire()
  const late = reads.wait()
  reads.flush(ask)
  t.equal(contexts.length, 2)
  reads.confirmed(contexts[0] ?? '', 0)
  t.same([await settled(read), await settled(late)], ['waits', 'waits'])
  reads.confirmed(contexts[1] ?? '', 0)
  t.same([await settled(read), await settled(late)], ['ok', 'ok'])
  const never = awaited(reads.wait())
  reads.flush(() => false)
  clock.now = 1100
  reads.expire()
  t.equal(await settled(never), 'NoLeader')
})
