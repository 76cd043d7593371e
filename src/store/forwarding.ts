/**
 * Gets a batch to the leader: proposes it locally if this replica leads, and forwards it otherwise. The leader accepts only batches
 * addressed to its current term, and proposes each batch number at most once. proposals.ts relies on both rules.
 */

import type { ForwardedBatch, PeerMessage } from './peer-message.js'
import type { Peers } from './peers.js'
import type { Offer } from './proposals.js'
import type { RaftNode } from './raft/node.js'
import { noNode } from './raft/types.js'
import type { Slabs } from './slabs.js'

export interface Forwarding {
  readonly offer: Offer
  /** Resends a batch that was forwarded in `term`, if that term is current and another replica leads it. */
  repeat(batch: ForwardedBatch, term: number): void
  /** Sends the queued batches to the leader. */
  flush(): void
  /**
   * Records that the leader rejected a forwarded batch. Nothing more is forwarded to it in this term until the next tick, because a leader
   * that is overloaded or transferring leadership would reject batches as fast as they came.
   */
  refused(by: number): void
  tick(): void
  /** Proposes forwarded batches, and reports those that Raft rejects. Ignores the message unless this replica leads its term. */
  receive(from: number, message: PeerMessage & { type: 'forward' }): void
}

/** The batch numbers received in the current term from one life of a replica, which lasts from one of its starts to the next. */
interface Seen {
  highest: number
  /** Numbers up to this one are forgotten, and treated as duplicates. */
  forgotten: number
  readonly numbers: Set<number>
  /** The numbers that Raft rejected. A resent batch is rejected again, because the first rejection may have been lost. */
  readonly refused: Set<number>
}

/** Numbers this far below the highest are forgotten. */
const seenWindow = 4096

const seenUpTo = (highest: number): Seen => ({ highest, forgotten: highest, numbers: new Set(), refused: new Set() })

export function createForwarding(options: { id: number; life: number; node: RaftNode; peers: Peers; slabs: Slabs }): Forwarding {
  const { id, life, node, peers, slabs } = options
  let outbox: { readonly to: number; readonly term: number; readonly batches: ForwardedBatch[] } | undefined
  let refusal: { readonly by: number; readonly term: number } | undefined
  let seenTerm = 0
  /** Keyed by the sender's ordinal, and then by its life. */
  let seen = new Map<number, Map<number, Seen>>()

  /**
   * Lives are random numbers, so the leader cannot tell which is the sender's latest, and accepts batches from all of them. To save memory,
   * it keeps only the highest number of the other lives when a new one appears.
   */
  function seenOf(from: number, life: number): Seen {
    const lives = seen.get(from) ?? new Map<number, Seen>()
    const known = lives.get(life)
    if (known) return known
    for (const [other, { highest }] of lives) lives.set(other, seenUpTo(highest))
    const fromSender = seenUpTo(0)
    seen.set(from, lives.set(life, fromSender))
    return fromSender
  }

  function isNew(fromSender: Seen, number: number): boolean {
    if (number <= fromSender.forgotten || fromSender.numbers.has(number)) return false
    fromSender.numbers.add(number)
    fromSender.highest = Math.max(fromSender.highest, number)
    fromSender.forgotten = Math.max(fromSender.forgotten, fromSender.highest - seenWindow)
    if (fromSender.numbers.size > 2 * seenWindow)
      for (const old of fromSender.numbers)
        if (old <= fromSender.forgotten) {
          fromSender.numbers.delete(old)
          fromSender.refused.delete(old)
        }
    return true
  }

  /** Queues a batch for the leader, preserving order. */
  function queue(to: number, term: number, batch: ForwardedBatch): void {
    if (outbox && (outbox.to !== to || outbox.term !== term)) flush()
    outbox ??= { to, term, batches: [] }
    outbox.batches.push(batch)
  }

  function flush(): void {
    if (!outbox) return
    peers.send(outbox.to, { type: 'forward', term: outbox.term, life, batches: outbox.batches })
    outbox = undefined
  }

  return {
    offer(batch) {
      const { role, leader, term } = node.status()
      if (role === 'leader') return node.propose(slabs.keep(batch.data)) === 'ok' ? { type: 'offered', term } : { type: 'notNow' }
      if (leader === noNode || leader === id) return { type: 'notNow' }
      if (refusal?.by === leader && refusal.term === term) return { type: 'notNow' }
      queue(leader, term, batch)
      return { type: 'offered', term }
    },
    repeat(batch, offeredIn) {
      const { leader, term } = node.status()
      if (term === offeredIn && leader !== noNode && leader !== id) queue(leader, term, batch)
    },
    flush,
    refused(by) {
      refusal = { by, term: node.status().term }
    },
    tick() {
      refusal = undefined
    },
    receive(from, { term, life: fromLife, batches }) {
      const status = node.status()
      if (status.term !== seenTerm) {
        seenTerm = status.term
        seen = new Map()
      }
      // Do not reject. This may be a duplicate of a batch that this member accepted as leader, perhaps before a restart, and that can still
      // commit. The sender learns its fate from the first entry of the next term (proposals.ts).
      if (status.role !== 'leader' || status.term !== term) return
      const fromSender = seenOf(from, fromLife)
      for (const { number, data } of batches)
        if (isNew(fromSender, number) && node.propose(slabs.keep(data)) !== 'ok') fromSender.refused.add(number)
      const refused = batches.flatMap(({ number }) => (fromSender.refused.has(number) ? [number] : []))
      if (refused.length > 0) peers.send(from, { type: 'refused', life: fromLife, numbers: refused })
    },
  }
}
