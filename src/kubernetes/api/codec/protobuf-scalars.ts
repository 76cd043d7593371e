/** The protobuf encoding of leaf types: numbers, strings, times, quantities and raw JSON. */

import type protobuf from 'protobufjs/minimal.js'
import { toBase64 } from '../../../base/bytes.js'
import { formatMicroTime, formatTime, parseTime } from '../meta/time.js'
import type { TypeSchema } from '../schema/types.js'
import { exactJson, parseExact } from './exact-json.js'
import { canonicalQuantity } from './scalars.js'

/** The bytes are not a valid message of the expected type. */
export class ProtobufError extends Error {
  override readonly name = 'ProtobufError'
}

/** Reads one value. Returns undefined for the zero time and for empty or null JSON. */
export function readScalar(reader: protobuf.Reader, type: TypeSchema): unknown {
  switch (type.type) {
    case 'integer':
      return type.format === 'int32' ? reader.int32() : readInt64(reader)
    case 'number':
      return reader.double()
    case 'boolean':
      return reader.bool()
    case 'any':
      return readJson(reader)
    case 'string':
      return readString(reader, type.format)
    default:
      throw new ProtobufError(`Cannot read a ${type.type} as a single value`)
  }
}

/** Reads a small message into a map by field number. Skips fields for which `read` returns undefined. */
function readFields(reader: protobuf.Reader, read: (number: number) => unknown): Map<number, unknown> {
  const end = reader.uint32() + reader.pos
  if (end > reader.len) throw new ProtobufError('unexpected EOF')
  const found = new Map<number, unknown>()
  while (reader.pos < end) {
    const tag = reader.uint32()
    const value = read(tag >>> 3)
    if (value === undefined) reader.skipType(tag & 7)
    else found.set(tag >>> 3, value)
  }
  return found
}

function readJson(reader: protobuf.Reader): unknown {
  const raw = readFields(reader, (number) => (number === 1 ? reader.bytes() : undefined)).get(1) as Uint8Array | undefined
  if (!raw || raw.length === 0) return undefined
  return parseExact(new TextDecoder().decode(raw)) ?? undefined
}

function readString(reader: protobuf.Reader, format: string | undefined): unknown {
  switch (format) {
    case 'byte':
      return toBase64(reader.bytes())
    case 'quantity':
      return canonicalQuantity(String(readFields(reader, (number) => (number === 1 ? reader.string() : undefined)).get(1) || '0'))
    case 'int-or-string': {
      const found = readFields(reader, (number) =>
        number === 1 ? Number(reader.int64()) : number === 2 ? reader.int32() : number === 3 ? reader.string() : undefined,
      )
      return found.get(1) === 1 ? (found.get(3) ?? '') : (found.get(2) ?? 0)
    }
    case 'date-time':
    case 'micro-time': {
      const found = readFields(reader, (number) => (number === 1 ? Number(reader.int64()) : number === 2 ? reader.int32() : undefined))
      if (found.size === 0 || found.get(1) === zeroTimeSeconds) return undefined
      const seconds = (found.get(1) as number | undefined) ?? 0
      if (format === 'date-time') return formatTime(seconds * 1000)
      const micros = Math.floor(((found.get(2) as number | undefined) ?? 0) / 1000)
      return `${formatTime(seconds * 1000).slice(0, -1)}.${String(micros).padStart(6, '0')}Z`
    }
    default:
      return reader.string()
  }
}

/** Go's zero time, 0001-01-01T00:00:00Z. */
const zeroTimeSeconds = -62135596800

/** Reads an int64 exactly. Without the optional `long` package, protobufjs returns only the nearest double. */
function readInt64(reader: protobuf.Reader): number | bigint {
  const { buf, pos } = reader
  const near = Number(reader.int64())
  if (Number.isSafeInteger(near)) return near
  const groups = buf.subarray(pos, reader.pos)
  return BigInt.asIntN(
    64,
    groups.reduce((value, group, i) => value | (BigInt(group & 0x7f) << BigInt(7 * i)), 0n),
  )
}

/** Splits a bigint into the two 32-bit halves that protobufjs accepts. */
const toLong = (value: bigint): { low: number; high: number; unsigned: boolean } => ({
  low: Number(BigInt.asIntN(32, value)),
  high: Number(BigInt.asIntN(32, value >> 32n)),
  unsigned: false,
})

/** Writes one value under a field number. */
export function writeScalar(writer: protobuf.Writer, number: number, type: TypeSchema, value: unknown): void {
  switch (type.type) {
    case 'integer':
      writer.uint32(number << 3)
      if (type.format === 'int32') writer.int32(value as number)
      else writer.int64(typeof value === 'bigint' ? toLong(value) : (value as number))
      return
    case 'number':
      writer.uint32((number << 3) | 1).double(value as number)
      return
    case 'boolean':
      writer.uint32(number << 3).bool(value as boolean)
      return
    case 'any':
      writer.uint32((number << 3) | 2).fork()
      if (value !== undefined) writer.uint32(10).bytes(new TextEncoder().encode(exactJson(value)))
      writer.ldelim()
      return
    case 'string':
      writeString(writer.uint32((number << 3) | 2), type.format, value)
      return
    default:
      throw new ProtobufError(`Cannot write a ${type.type} as a single value`)
  }
}

function writeString(writer: protobuf.Writer, format: string | undefined, value: unknown): void {
  switch (format) {
    case 'byte':
      writer.bytes(fromBase64(value as string))
      return
    case 'quantity':
      writer
        .fork()
        .uint32(10)
        .string(value as string)
        .ldelim()
      return
    case 'int-or-string':
      writer
        .fork()
        .uint32(8)
        .int64(typeof value === 'string' ? 1 : 0)
        .uint32(16)
        .int32(typeof value === 'number' ? value : 0)
      writer
        .uint32(26)
        .string(typeof value === 'string' ? value : '')
        .ldelim()
      return
    case 'date-time':
    case 'micro-time': {
      writer.fork()
      const ms = value === undefined ? undefined : parseTime(value as string)
      if (ms !== undefined) {
        const micros = format === 'micro-time' ? formatMicroTime(ms).slice(20, 26) : '0'
        writer
          .uint32(8)
          .int64(Math.floor(ms / 1000))
          .uint32(16)
          .int32(Number(micros) * 1000)
      }
      writer.ldelim()
      return
    }
    default:
      writer.string(value as string)
  }
}

const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'

function fromBase64(text: string): Uint8Array {
  const digits = text.replace(/=+$/, '')
  const bytes = new Uint8Array(Math.floor((digits.length * 3) / 4))
  let bits = 0
  let held = 0
  let at = 0
  for (const digit of digits) {
    bits = ((bits << 6) | alphabet.indexOf(digit)) & 0xffffff
    held += 6
    if (held < 8) continue
    held -= 8
    bytes[at++] = (bits >> held) & 255
  }
  return bytes
}
