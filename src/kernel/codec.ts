/**
 * Encodes and decodes frames. A frame is a header, one self-contained msgpack value and the sender's vector clock (clock-bytes.ts).
 *
 * msgpackr's shared structures are disabled, because they corrupt data silently when the two ends disagree. The build without the native
 * addon is imported, because an addon that fails in one thread can crash the whole process.
 */
import { Packr } from 'msgpackr/pack'
import { CodedError, messageOf } from '../base/errors.js'
import { limits } from '../base/limits.js'
import { clockBytes, readClock, writeClock } from './clock-bytes.js'
import type { Envelope } from './envelope.js'
import { envelopeOf, fieldsOf } from './envelope-fields.js'
import { escaped, mayBeChanged, unescaped } from './escaping.js'

/** The first byte of every frame. Change it when the format changes. */
const frameVersion = 3
/** The first byte in its place, if the value is escaped (escaping.ts). */
const escapedVersion = 4

/**
 * The header holds the version (1 byte) and the offset at which the msgpack value ends (4 bytes). The clock is kept outside that value
 * because msgpackr decodes short input faster.
 */
const headBytes = 5

const settings = { useRecords: false, moreTypes: false, int64AsType: 'number' } as const
const packr = new Packr(settings)
/** It is slower, but takes objects with more than 65,535 keys. */
const carefulPackr = new Packr({ ...settings, variableMapSize: true })

/** Returns undefined if msgpackr's fast mode would refuse or change the value. */
function tryPack(value: unknown): Uint8Array | undefined {
  try {
    return mayBeChanged(value) ? undefined : packr.pack(value)
  } catch {
    return undefined
  }
}

function packEscaped(value: unknown): Uint8Array {
  try {
    return carefulPackr.pack(escaped(value))
  } catch (error) {
    throw new CodedError('BadMessage', `Cannot encode a message: ${messageOf(error)}`)
  }
}

/**
 * A reusable encoding buffer. Without it, msgpackr allocates memory for each value, which becomes garbage at once. msgpackr creates the
 * buffer, so that it has the type into which msgpackr writes strings fastest. It grows with the messages, up to a limit.
 */
let scratch = packr.pack(new Uint8Array(64 * 1024))
/** Enough for a page of large values from the store. */
const scratchBytesMax = 6 * 1024 * 1024

/** Encodes an envelope into a new buffer, which can be transferred to another thread. Throws code 'BadMessage'. */
export function encodeEnvelope(envelope: Envelope): Uint8Array<ArrayBuffer> {
  const fields = fieldsOf(envelope)
  packr.useBuffer(scratch)
  const plain = tryPack(fields)
  const packed = plain ?? packEscaped(fields)
  if (packed.byteLength >= limits.messageBytesMax)
    throw new CodedError('BadMessage', `Cannot send a message: ${packed.byteLength} bytes exceed the limit of ${limits.messageBytesMax}`)
  const { clock } = envelope.trace
  const end = headBytes + packed.byteLength
  const frame = new Uint8Array(end + clockBytes(clock))
  frame[0] = plain ? frameVersion : escapedVersion
  for (let i = 0; i < 4; i++) frame[1 + i] = end >> (8 * i)
  frame.set(packed, headBytes)
  writeClock(clock, frame, end)
  if (end > scratch.length && scratch.length < scratchBytesMax)
    scratch = packr.pack(new Uint8Array(Math.min(scratchBytesMax, end + (end >> 2))))
  return frame
}

/** The position of the msgpack value in a frame. Reused to save an allocation per message. */
const bounds = { start: headBytes, end: 0 }

/** Decodes a frame. Byte arrays in the result are views of the frame. Throws code 'BadMessage'. */
export function decodeEnvelope(frame: Uint8Array): Envelope {
  const isEscaped = frame[0] === escapedVersion
  if (!isEscaped && frame[0] !== frameVersion) throw new CodedError('BadMessage', `Cannot decode a message: unknown version ${frame[0]}`)
  const end = (frame[1] as number) | ((frame[2] as number) << 8) | ((frame[3] as number) << 16) | ((frame[4] as number) << 24)
  let fields: unknown
  try {
    bounds.end = end
    fields = packr.unpack(frame, bounds)
  } catch (error) {
    throw new CodedError('BadMessage', `Cannot decode a message: ${messageOf(error)}`)
  }
  const envelope = envelopeOf(isEscaped ? unescaped(fields) : fields, readClock(frame, end))
  if (!envelope) throw new CodedError('BadMessage', 'Cannot decode a message: invalid envelope')
  return envelope
}

/** Returns a non-cryptographic hash of a value's encoding, as 16 hex digits. The order of object keys affects it. */
export function digestOf(value: unknown): string {
  const bytes = tryPack(value) ?? packEscaped(value)
  let a = 0x811c9dc5
  let b = 0x01000193
  // Two 32-bit hashes: FNV-1a, and a variant with other constants.
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i] as number
    a = Math.imul(a ^ byte, 0x01000193)
    b = Math.imul(b ^ (byte + 0x9e), 0x85ebca6b)
    b ^= b >>> 13
  }
  return (a >>> 0).toString(16).padStart(8, '0') + (b >>> 0).toString(16).padStart(8, '0')
}
