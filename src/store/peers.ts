/**
 * The transport to the other replicas. Messages are queued during a round and sent to each peer as one cast. Casts may be lost, and Raft
 * retransmits what it needs.
 */
import { defined } from '../base/assert.js'
import type { ActorRef, Context } from '../kernel/context.js'
import { bounds } from './bounds.js'
import { type PeerMessage, peerMessageBytes } from './peer-message.js'
import type { Stamp, StoreProtocol } from './protocol.js'
import { ordinalOf } from './repair/member-id.js'

export interface ReplicaId {
  /** The replica's ordinal, which is also the member id of its founding member (repair/member-id.ts). */
  readonly id: number
  /** The actor's name. */
  readonly name: string
}

export interface Peers {
  /** Queues a message for a member id or an ordinal. Messages to unknown peers are dropped. */
  send(to: number, message: PeerMessage): void
  /** Sends the queued messages. */
  flush(stampFor?: (ordinal: number) => Stamp): void
  /** Returns the ordinal of the named actor, or undefined if it is not a replica. */
  idOf(name: string): number | undefined
  ref(member: number): ActorRef<StoreProtocol> | undefined
  isRunning(ordinal: number): boolean
  /** The number of running replicas, including this one. */
  readonly running: number
}

/** `started` is called when a peer comes up, and `ended` when one dies. */
export function createPeers(
  context: Context,
  { id, peers }: { readonly id: number; readonly peers: readonly ReplicaId[] },
  { started, ended }: { readonly started: () => void; readonly ended: (ordinal: number) => void },
): Peers {
  const others = peers.filter((peer) => peer.id !== id)
  const refs = new Map(others.map((peer) => [peer.id, context.actor<StoreProtocol>(peer.name)]))
  const ids = new Map(peers.map((peer) => [peer.name, peer.id]))
  const up = new Set<number>()
  let queues = new Map<number, PeerMessage[]>()

  for (const peer of others)
    context.monitor(peer.name, (event) => {
      if (event.type === 'up') {
        up.add(peer.id)
        started()
      } else {
        up.delete(peer.id)
        ended(peer.id)
      }
    })

  return {
    send(to, message) {
      const ordinal = ordinalOf(to)
      if (!refs.has(ordinal)) return
      const queue = queues.get(ordinal)
      if (queue) queue.push(message)
      else queues.set(ordinal, [message])
    },
    flush(stampFor) {
      if (queues.size === 0) return
      const sending = queues
      queues = new Map()
      for (const [to, messages] of sending) {
        const ref = defined(refs.get(to), 'messages are queued for peers only')
        for (const part of splitForCasts(messages))
          ref.cast('raft', stampFor ? { messages: part, stamp: stampFor(to) } : { messages: part })
      }
    },
    idOf: (name) => ids.get(name),
    ref: (to) => refs.get(ordinalOf(to)),
    isRunning: (ordinal) => context.running().some(({ name }) => ids.get(name) === ordinal),
    get running() {
      return up.size + 1
    },
  }
}

/** Splits messages into groups that each fit into a cast. */
function splitForCasts(messages: readonly PeerMessage[]): PeerMessage[][] {
  const all: PeerMessage[][] = []
  let part: PeerMessage[] = []
  let bytes = 0
  for (const message of messages) {
    const size = peerMessageBytes(message)
    if (part.length > 0 && bytes + size > bounds.castBytesMax) {
      all.push(part)
      part = []
      bytes = 0
    }
    part.push(message)
    bytes += size
  }
  all.push(part)
  return all
}
