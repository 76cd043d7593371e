/**
 * The JSON form of store requests and responses, with strings in place of byte values. Messages are converted as they are recorded, so that
 * a history does not keep them in memory.
 */
import type {
  Compare,
  KeyValue,
  Operation,
  OperationResult,
  RangeParams,
  RangeResult,
  StoreEvent,
  TxnParams,
  TxnResult,
} from '../../../store/protocol.js'
import type { History } from '../history.js'

/** A protocol type with strings in place of bytes. */
type Textual<T> = T extends Uint8Array
  ? string
  : T extends readonly (infer Item)[]
    ? readonly Textual<Item>[]
    : T extends object
      ? { readonly [Key in keyof T]: Textual<T[Key]> }
      : T

export type RecordedItem = Textual<KeyValue>
export type RecordedCompare = Textual<Compare>
export type RecordedOperation = Textual<Operation>
export type RecordedResult = Textual<OperationResult>
export type RecordedEvent = Textual<StoreEvent>
export type RecordedRange = Textual<RangeResult>

/** A recorded request. 'compact' and 'readRevision' are not recorded. */
export type StoreInput = ({ readonly type: 'txn' } & Textual<TxnParams>) | ({ readonly type: 'range' } & RangeParams)

export type StoreOutput = ({ readonly type: 'txn' } & Textual<TxnResult>) | ({ readonly type: 'range' } & RecordedRange)

/** A watch request. `startRevision` 0 means the current revision. */
export interface StoreWatchRequest {
  readonly key: string
  readonly end?: string | undefined
  readonly startRevision?: number
  readonly previous?: boolean
}

export type StoreHistory = History<StoreInput, StoreOutput, StoreWatchRequest, RecordedEvent>

/** A longer value is recorded as its length and a hash. */
const valueBytesMax = 64

/**
 * Converts a value to a string: one character per byte, or `<length>:<hash>` for a long value. The hash has 64 bits and is not
 * cryptographic.
 */
export function recordValue(value: Uint8Array): string {
  if (value.length <= valueBytesMax) return String.fromCharCode(...value)
  let a = 0x811c9dc5
  let b = 0x9747b28c
  for (const byte of value) {
    a = Math.imul(a ^ byte, 0x01000193)
    b = Math.imul(b ^ (byte + 1), 0x85ebca6b)
    b ^= b >>> 13
  }
  return `${value.length}:${hex(a)}${hex(b)}`
}

/** Converts a store message, or a part of one, to its recorded form. */
export function recorded<T>(message: T): Textual<T> {
  return textual(message) as Textual<T>
}

function textual(value: unknown): unknown {
  if (value instanceof Uint8Array) return recordValue(value)
  if (Array.isArray(value)) return value.map(textual)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, textual(field)]))
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, '0')
}
