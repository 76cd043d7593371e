/** What replicas say to each other in `raft` casts, beside the streams of snapshots: Raft's own messages as they are, and the store's. */
import type { Message } from '../raft/types.js'
import { mutated } from './mutants.js'
import type { Slabs } from './slabs.js'

/** A batch of commands on its way to the leader; its number names it at its sender. */
export interface ForwardedBatch {
  readonly number: number
  readonly data: Uint8Array
}

export type PeerMessage =
  | Message
  /** To be proposed, by the leader of exactly this term: nobody else answers. `life` counts the sender's starts. */
  | { readonly type: 'forward'; readonly term: number; readonly life: number; readonly batches: readonly ForwardedBatch[] }
  /** These were not proposed and never will be, under these numbers. */
  | { readonly type: 'refused'; readonly life: number; readonly numbers: readonly number[] }
  /** The snapshot at this index arrived, or did not; damaged, it will not the next time either. */
  | { readonly type: 'snapshotResult'; readonly index: number; readonly ok: boolean; readonly damaged?: boolean }
  /** The sender's log ends here, before entries that it has acknowledged. */
  | { readonly type: 'logLost'; readonly member: number; readonly lastIndex: number }
  /** The sender has no log to go on from, and asks to be taken in under a new id. */
  | { readonly type: 'join'; readonly attempt: string; readonly state: 'empty' | 'lost' }
  /** What the sender's log holds: nothing ever, what is lost, nothing yet as a member of the first day, or something. */
  | { readonly type: 'census'; readonly state: 'empty' | 'lost' | 'founding' | 'formed' }
  /** The attempt succeeded: the receiver is this member. */
  | { readonly type: 'admitted'; readonly attempt: string; readonly member: number }
  /** The sender is this member and has not heard of a leader for long. Is it one still? */
  | { readonly type: 'stillMember'; readonly member: number }
  /** Another member stands at the place of this one. */
  | { readonly type: 'replaced'; readonly member: number }

/** Bytes of what a message carries, near enough for the bound of a cast. */
export function peerMessageBytes(message: PeerMessage): number {
  if (message.type === 'forward') return message.batches.reduce((sum, { data }) => sum + data.length + 16, 64)
  if (message.type !== 'append' && message.type !== 'propose') return 128
  return message.entries.reduce((sum, { data }) => sum + data.length + 32, 128)
}

/** A message whose entries lie in memory that is made to be kept (slabs.ts), not in that of the cast they came in. */
export function keepEntries(message: Message, slabs: Slabs, mutants: readonly string[] = []): Message {
  if (message.type !== 'append' && message.type !== 'propose') return message
  const last = mutated(mutants, 'entries-share-a-buffer') ? message.entries.at(-1) : undefined
  const entries = message.entries.map((entry) => {
    const { term, index, type } = entry
    return { term, index, type, data: slabs.keep((last ?? entry).data) }
  })
  return { ...message, entries }
}
