/**
 * Kubernetes' protobuf framing: the body envelope, lists, and watch frames. Frames are assembled from messages that are already encoded, so
 * each object is encoded once for all readers (apimachinery/pkg/runtime/serializer/protobuf, and the length-delimited framer of
 * util/framer).
 */
import protobuf from 'protobufjs/minimal.js'
import { joinBytes } from '../../../base/bytes.js'

/** The first bytes of every body. */
export const protobufMagic: readonly number[] = [0x6b, 0x38, 0x73, 0x00]

export interface TypeMeta {
  readonly apiVersion: string
  readonly kind: string
}

/** metav1.ListMeta. */
export interface ListMeta {
  readonly resourceVersion?: string | undefined
  readonly continue?: string | undefined
  readonly remainingItemCount?: number | undefined
}

/** Returns the tag of a length-delimited field (string, bytes or message). */
const lengthDelimited = (number: number): number => (number << 3) | 2

/** The last fields of runtime.Unknown, contentEncoding and contentType, which are written as empty strings. */
const envelopeEnd = new Uint8Array([lengthDelimited(3), 0, lengthDelimited(4), 0])

/** Builds a body: the magic bytes, then a runtime.Unknown that wraps one message, given in parts. */
export function envelopeOf(type: TypeMeta, ...message: readonly Uint8Array[]): Uint8Array {
  const size = message.reduce((sum, { length }) => sum + length, 0)
  return joinBytes([envelopeHead(type, size), ...message, envelopeEnd])
}

function envelopeHead({ apiVersion, kind }: TypeMeta, messageBytes: number): Uint8Array {
  const head = protobuf.Writer.create()
  for (const byte of protobufMagic) head.uint32(byte)
  head.uint32(lengthDelimited(1)).fork().uint32(lengthDelimited(1)).string(apiVersion).uint32(lengthDelimited(2)).string(kind).ldelim()
  head.uint32(lengthDelimited(2)).uint64(messageBytes)
  return head.finish()
}

/** Wraps an encoded message as a field of another message. */
export function fieldOf(number: number, message: Uint8Array): Uint8Array {
  return protobuf.Writer.create().uint32(lengthDelimited(number)).bytes(message).finish()
}

/** Builds the body of a list. Every list kind has its metadata in field 1 and its items in field 2. */
export function listOf(type: TypeMeta, metadata: ListMeta, items: readonly Uint8Array[]): Uint8Array {
  const list = listWriter(metadata)
  for (const item of items) list.uint32(lengthDelimited(2)).bytes(item)
  return envelopeOf(type, list.finish())
}

/** Returns the bytes before and after the items of a streamed list. `itemBytes` is the total size of their fields. */
export function listFrame(type: TypeMeta, metadata: ListMeta, itemBytes: number): { head: Uint8Array; tail: Uint8Array } {
  const start = listWriter(metadata).finish()
  return { head: joinBytes([envelopeHead(type, start.length + itemBytes), start]), tail: envelopeEnd }
}

function listWriter(metadata: ListMeta): protobuf.Writer {
  const list = protobuf.Writer.create()
  list.uint32(lengthDelimited(1)).fork()
  list.uint32(lengthDelimited(1)).string('')
  list.uint32(lengthDelimited(2)).string(metadata.resourceVersion ?? '')
  list.uint32(lengthDelimited(3)).string(metadata.continue ?? '')
  if (metadata.remainingItemCount !== undefined) list.uint32(4 << 3).int64(metadata.remainingItemCount)
  list.ldelim()
  return list
}

/** Builds a watch frame: a four-byte length, then a metav1.WatchEvent that contains a complete body. */
export function watchFrame(type: string, body: Uint8Array): Uint8Array {
  const event = protobuf.Writer.create().uint32(lengthDelimited(1)).string(type)
  event.uint32(lengthDelimited(2)).fork().uint32(lengthDelimited(1)).bytes(body).ldelim()
  const bytes = event.finish()
  const frame = new Uint8Array(4 + bytes.length)
  new DataView(frame.buffer).setUint32(0, bytes.length)
  frame.set(bytes, 4)
  return frame
}

/** Splits a chunk of watch frames into events, without their length prefixes. */
export function* unframed(frames: Uint8Array): Generator<Uint8Array> {
  const lengths = new DataView(frames.buffer, frames.byteOffset, frames.byteLength)
  for (let at = 0; at < frames.length;) {
    const end = at + 4 + lengths.getUint32(at)
    yield frames.subarray(at + 4, end)
    at = end
  }
}
