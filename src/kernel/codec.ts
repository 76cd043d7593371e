/**
 * Envelopes to bytes and back: one self-contained msgpack value, and behind it the sender's vector clock (clock-bytes.ts). msgpackr's shared
 * structures are not used: they corrupt silently when the two ends disagree about them. The bundle without the native addon is
 * imported, because an addon can take the whole process down with one thread.
 */
import { Packr } from 'msgpackr/pack'
import { CodedError, messageOf } from '../base/errors.js'
import { limits } from '../base/limits.js'
import { clockBytes, readClock, writeClock } from './clock-bytes.js'
import type { Envelope } from './envelope.js'
import { envelopeOf, fieldsOf } from './envelope-fields.js'

/** First byte of every frame; changes with the meaning of the rest. */
const frameVersion = 3

/**
 * The version, and in four bytes where the msgpack value ends. The clock lies behind that: the library reads what is short more quickly.
 */
const headBytes = 5

const packr = new Packr({ useRecords: false, moreTypes: false, int64AsType: 'number' })

/**
 * Where values are packed, to be copied from: by itself the library takes new memory for each, which is garbage at once. Made by the library, so
 * that it is of the kind that it writes texts into fastest.
 */
const scratch = packr.pack(new Uint8Array(64 * 1024))

/** One frame in a buffer of its own, so that it can be transferred. Throws code 'BadMessage'. */
export function encodeEnvelope(envelope: Envelope): Uint8Array<ArrayBuffer> {
  let packed: Uint8Array
  try {
    packr.useBuffer(scratch)
    packed = packr.pack(fieldsOf(envelope))
  } catch (error) {
    throw new CodedError('BadMessage', `Cannot encode a message: ${messageOf(error)}`)
  }
  if (packed.byteLength >= limits.messageBytesMax)
    throw new CodedError('BadMessage', `Cannot send a message: ${packed.byteLength} bytes exceed the limit of ${limits.messageBytesMax}`)
  const { clock } = envelope.trace
  const end = headBytes + packed.byteLength
  const frame = new Uint8Array(end + clockBytes(clock))
  frame[0] = frameVersion
  for (let i = 0; i < 4; i++) frame[1 + i] = end >> (8 * i)
  frame.set(packed, headBytes)
  writeClock(clock, frame, end)
  return frame
}

/** Of the msgpack value: one object for all, as every message is read with it. */
const bounds = { start: headBytes, end: 0 }

/** The envelope in a frame; byte arrays in it are views of the frame. Throws code 'BadMessage'. */
export function decodeEnvelope(frame: Uint8Array): Envelope {
  if (frame[0] !== frameVersion) throw new CodedError('BadMessage', `Cannot decode a message: version ${frame[0]} is not ${frameVersion}`)
  const end = (frame[1] as number) | ((frame[2] as number) << 8) | ((frame[3] as number) << 16) | ((frame[4] as number) << 24)
  let fields: unknown
  try {
    bounds.end = end
    fields = packr.unpack(frame, bounds)
  } catch (error) {
    throw new CodedError('BadMessage', `Cannot decode a message: ${messageOf(error)}`)
  }
  const envelope = envelopeOf(fields, readClock(frame, end))
  if (!envelope) throw new CodedError('BadMessage', 'Cannot decode a message: invalid envelope')
  return envelope
}

/** 16 hexadecimal digits over a value's encoding: the same data built in the same order has the same digest. Not for secrets. */
export function digestOf(value: unknown): string {
  const bytes = packr.pack(value)
  let a = 0x811c9dc5
  let b = 0x01000193
  // FNV-1a in two lanes.
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i] as number
    a = Math.imul(a ^ byte, 0x01000193)
    b = Math.imul(b ^ (byte + 0x9e), 0x85ebca6b)
    b ^= b >>> 13
  }
  return (a >>> 0).toString(16).padStart(8, '0') + (b >>> 0).toString(16).padStart(8, '0')
}
