/** The change that one revision made to one key, as watch events. */
import type { KeyValue, StoreEvent } from '../protocol.js'

export interface Change {
  /** The key in order form (key-order.ts). */
  readonly order: string
  /** The event without the previous value. */
  readonly event: StoreEvent
  /** The event with the previous value, if there was one. */
  readonly full: StoreEvent
}

/** `item` is the version that the change created. Version 0 marks a deletion. */
export function eventOf(item: KeyValue): StoreEvent {
  return { type: item.version === 0 ? 'delete' : 'put', item }
}
