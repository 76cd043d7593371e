/** The messages in `raft` casts between replicas: Raft's own, plus those for forwarding, snapshots, quiescence and rejoining. */
import type { Message } from './raft/types.js'
import type { Slabs } from './slabs.js'

/** A batch of commands forwarded to the leader. `number` identifies it at the sender. */
export interface ForwardedBatch {
  readonly number: number
  readonly data: Uint8Array
}

export type PeerMessage =
  | Message
  /** Batches for the leader of exactly this term. Any other replica ignores them. `life` identifies the sender's current start. */
  | { readonly type: 'forward'; readonly term: number; readonly life: number; readonly batches: readonly ForwardedBatch[] }
  /** These batch numbers were not proposed, and never will be. */
  | { readonly type: 'refused'; readonly life: number; readonly numbers: readonly number[] }
  /** The result of a snapshot download. `damaged` means that retrying the same snapshot would not help. */
  | { readonly type: 'snapshotResult'; readonly index: number; readonly ok: boolean; readonly damaged?: boolean }
  /** The sender's log ends at `lastIndex`, although it acknowledged later entries. */
  | { readonly type: 'logLost'; readonly member: number; readonly lastIndex: number }
  /** The sender has restarted, and asks for the receiver's term and the end of its log (restart-guard.ts). */
  | { readonly type: 'positionRequest'; readonly life: number }
  /** The response. `life` is that of the request. */
  | { readonly type: 'position'; readonly life: number; readonly term: number; readonly lastTerm: number; readonly lastIndex: number }
  /** The leader's offer to quiesce at this last log index, and a follower's consent (ticker.ts). */
  | { readonly type: 'quiesce' | 'quiesced'; readonly term: number; readonly index: number }
  /** The sender is no longer quiescent. */
  | { readonly type: 'wake' }
  /** The sender has no usable log, and asks to be admitted under a new member id. */
  | { readonly type: 'join'; readonly attempt: string; readonly state: 'empty' | 'lost' }
  /** The state of the sender's log: never existed, lost, that of a founding member and still unused, or in use. */
  | { readonly type: 'census'; readonly state: 'empty' | 'lost' | 'founding' | 'formed' }
  /** The join attempt succeeded, and the receiver has this member id. */
  | { readonly type: 'admitted'; readonly attempt: string; readonly member: number }
  /** The sender has had no leader for a long time, and asks whether it is still a member. */
  | { readonly type: 'stillMember'; readonly member: number }
  /** This member has been replaced by another. */
  | { readonly type: 'replaced'; readonly member: number }

/** Estimates a message's size, for the limit on casts. */
export function peerMessageBytes(message: PeerMessage): number {
  if (message.type === 'forward') return message.batches.reduce((sum, { data }) => sum + data.length + 16, 64)
  if (message.type !== 'append' && message.type !== 'propose') return 128
  return message.entries.reduce((sum, { data }) => sum + data.length + 32, 128)
}

/** Copies a message's entries into slabs (slabs.ts), so that the log does not retain the buffer of the cast. */
export function keepEntries(message: Message, slabs: Slabs): Message {
  if (message.type !== 'append' && message.type !== 'propose') return message
  const entries = message.entries.map((entry) => {
    const { term, index, type } = entry
    return { term, index, type, data: slabs.keep(entry.data) }
  })
  return { ...message, entries }
}
