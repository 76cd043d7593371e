/**
 * The message types that actors exchange; src/kernel/README.md has the table. An envelope belongs to one link, that is, to one pair
 * of incarnations. Its id comes from the requester's counter and means nothing on other links.
 *
 * `side` says which end of a stream sent the envelope. Both ends use the id that the opener chose.
 */
import type { WireError } from '../base/errors.js'

/** Causality metadata, carried by every envelope. */
export interface Trace {
  /** Vector clock: entry i counts the events of the actor in slot i that the sender knew of. */
  readonly clock: readonly number[]
  /** The sender's slot. Together with that slot's clock entry, it identifies the send event within a run. */
  readonly slot?: number
  /** The W3C trace-context span of the work that sent the message, if any. */
  readonly span?: string
}

export type Side = 'opener' | 'acceptor'

export type Envelope =
  | {
      readonly type: 'call'
      readonly id: number
      readonly method: string
      readonly params: unknown
      readonly timeoutMs: number
      readonly trace: Trace
    }
  | { readonly type: 'cast'; readonly method: string; readonly params: unknown; readonly trace: Trace }
  | { readonly type: 'result'; readonly id: number; readonly result: unknown; readonly trace: Trace }
  | { readonly type: 'failure'; readonly id: number; readonly error: WireError; readonly trace: Trace }
  | { readonly type: 'cancel'; readonly id: number; readonly trace: Trace }
  | {
      readonly type: 'open'
      readonly id: number
      readonly method: string
      readonly params: unknown
      readonly credit: number
      readonly trace: Trace
    }
  | { readonly type: 'item'; readonly id: number; readonly side: Side; readonly item: unknown; readonly trace: Trace }
  | { readonly type: 'credit'; readonly id: number; readonly side: Side; readonly items: number; readonly trace: Trace }
  | { readonly type: 'end'; readonly id: number; readonly side: Side; readonly trace: Trace }
  | { readonly type: 'close'; readonly id: number; readonly side: Side; readonly error?: WireError; readonly trace: Trace }

/**
 * Whether an envelope may overtake data messages. Control messages only cancel or unblock work. 'end' and 'close' are not control messages,
 * because they must follow their stream's items.
 */
export function isControl(envelope: Envelope): boolean {
  return envelope.type === 'cancel' || envelope.type === 'credit' || envelope.type === 'result' || envelope.type === 'failure'
}
