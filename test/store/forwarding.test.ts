/** When batches are forwarded to the leader, held back and resent. */
import t from 'tap'
import { createForwarding } from '../../src/store/forwarding.js'
import type { PeerMessage } from '../../src/store/peer-message.js'
import type { Peers } from '../../src/store/peers.js'
import type { RaftNode } from '../../src/store/raft/node.js'
import { Slabs } from '../../src/store/slabs.js'

t.test('after a rejection, nothing is forwarded until the next tick or term', (t) => {
  const sent: (PeerMessage & { to: number })[] = []
  let status = { role: 'follower', leader: 1, term: 3 }
  const forwarding = createForwarding({
    id: 2,
    life: 1,
    node: { status: () => status, propose: () => 'dropped' } as unknown as RaftNode,
    peers: { send: (to: number, message: PeerMessage) => sent.push({ ...message, to }) } as unknown as Peers,
    slabs: new Slabs(),
  })
  const offer = () => forwarding.offer({ number: 1, data: new Uint8Array(1) }).type
  t.equal(offer(), 'offered')
  forwarding.flush()
  t.match(sent, [{ to: 1, type: 'forward', term: 3 }])
  forwarding.refused(1)
  t.equal(offer(), 'notNow', 'the batch is held back')
  forwarding.tick()
  t.equal(offer(), 'offered')
  forwarding.refused(1)
  status = { ...status, term: 4 }
  t.equal(offer(), 'offered', 'a new term lifts the hold')
  forwarding.refused(3)
  t.equal(offer(), 'offered', 'a rejection from a non-leader is ignored')
  t.end()
})

t.test('a resent batch that was rejected is rejected again, and not proposed', (t) => {
  const sent: PeerMessage[] = []
  let proposed = 0
  let answer = 'dropped'
  const propose = () => {
    proposed++
    return answer
  }
  const forwarding = createForwarding({
    id: 1,
    life: 1,
    node: { status: () => ({ role: 'leader', leader: 1, term: 3 }), propose } as unknown as RaftNode,
    peers: { send: (_to: number, message: PeerMessage) => sent.push(message) } as unknown as Peers,
    slabs: new Slabs(),
  })
  const forward = (...numbers: number[]) =>
    forwarding.receive(2, { type: 'forward', term: 3, life: 5, batches: numbers.map((number) => ({ number, data: new Uint8Array(1) })) })
  forward(1)
  answer = 'ok'
  forward(1, 2)
  t.same(sent, [
    { type: 'refused', life: 5, numbers: [1] },
    { type: 'refused', life: 5, numbers: [1] },
  ])
  t.equal(proposed, 2, 'batch 1 is not retried, because its sender may have resubmitted it under a new number')
  t.end()
})

t.test('a batch is resent only to the leader of its original term', (t) => {
  const sent: (PeerMessage & { to: number })[] = []
  let status = { role: 'follower', leader: 1, term: 3 }
  const forwarding = createForwarding({
    id: 2,
    life: 1,
    node: { status: () => status } as unknown as RaftNode,
    peers: { send: (to: number, message: PeerMessage) => sent.push({ ...message, to }) } as unknown as Peers,
    slabs: new Slabs(),
  })
  const repeat = () => {
    forwarding.repeat({ number: 7, data: new Uint8Array(1) }, 3)
    forwarding.flush()
  }
  repeat()
  for (const other of [{ leader: 3, term: 4 }, { leader: 0 }, { leader: 2, role: 'leader' }]) {
    status = { ...status, ...other }
    repeat()
  }
  t.match(sent, [{ to: 1, type: 'forward', term: 3, batches: [{ number: 7 }] }])
  t.equal(sent.length, 1)
  t.end()
})

t.test('the leader proposes each batch once, in whatever order the lives of its sender arrive', (t) => {
  const proposed: number[] = []
  const propose = ([label]: Uint8Array) => proposed.push(label as number) && 'ok'
  const forwarding = createForwarding({
    id: 1,
    life: 1,
    node: { status: () => ({ role: 'leader', leader: 1, term: 3 }), propose } as unknown as RaftNode,
    peers: {} as Peers,
    slabs: new Slabs(),
  })
  // Each pair is a life and a batch number. Life 9 ends, life 4 follows, and life 7 is a late message from before both.
  const arrivals = [
    [9, 1],
    [9, 2],
    [4, 1],
    [9, 2],
    [7, 1],
    [4, 1],
    [4, 2],
    [9, 1],
    [7, 1],
  ] as const
  for (const [life, number] of arrivals)
    forwarding.receive(2, { type: 'forward', term: 3, life, batches: [{ number, data: Uint8Array.of(10 * life + number) }] })
  t.strictSame(proposed, [91, 92, 41, 71, 42])
  t.end()
})
