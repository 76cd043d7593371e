/**
 * Kubernetes' protobuf codec. A body is `k8s\0`, then runtime.Unknown {typeMeta {apiVersion = 1, kind = 2} = 1, raw = 2}. `raw` holds the
 * object, encoded by its schema's field numbers. Objects have the same plain form as with JSON.
 *
 * As in Go's gogo-protobuf: an inlined struct is a nested message, zero values are written but mean "unset", times are {seconds, nanos},
 * maps are repeated entries, and arbitrary JSON is stored as text in a bytes field.
 */

import protobuf from 'protobufjs/minimal.js'
import { isRecord, put } from '../../../base/records.js'
import type { FieldSchema, ObjectSchema, TypeSchema } from '../schema/types.js'
import { assemble, layoutOf, zeroElement, zeroOf } from './layout.js'
import { envelopeOf, protobufMagic, type TypeMeta } from './protobuf-frames.js'
import { ProtobufError, readScalar, writeScalar } from './protobuf-scalars.js'
import { ScalarError } from './scalars.js'
import { StructCount, tooManyStructs } from './struct-count.js'

export { ProtobufError } from './protobuf-scalars.js'

export interface Envelope {
  readonly apiVersion: string
  readonly kind: string
  readonly raw: Uint8Array
}

/** The meaning of a field number: a field, or a nested message of inlined fields. */
type Slot =
  { readonly type: 'field'; readonly field: FieldSchema; readonly position: number } | { readonly type: 'inlined'; readonly slots: Slots }
type Slots = Map<number, Slot>

const slotsOfSchemas = new WeakMap<ObjectSchema, Slots>()

function slotsOf(schema: ObjectSchema): Slots {
  const known = slotsOfSchemas.get(schema)
  if (known) return known
  const slots: Slots = new Map()
  for (const [position, field] of layoutOf(schema).fields.entries()) {
    const path = field.protobuf
    if (!path) continue
    let level = slots
    for (const number of path.slice(0, -1)) {
      let inner = level.get(number)
      if (inner?.type !== 'inlined') level.set(number, (inner = { type: 'inlined', slots: new Map() }))
      level = inner.slots
    }
    level.set(path[path.length - 1] ?? 0, { type: 'field', field, position })
  }
  const sorted = inOrder(slots)
  slotsOfSchemas.set(schema, sorted)
  return sorted
}

/** Sorts slots by field number, the order in which they are written. */
function inOrder(slots: Slots): Slots {
  return new Map(
    [...slots]
      .sort(([a], [b]) => a - b)
      .map(([number, slot]) => [number, slot.type === 'inlined' ? { type: 'inlined', slots: inOrder(slot.slots) } : slot]),
  )
}

/** Both decoders throw ProtobufError. */
export const decodeProtobuf = {
  /** Decodes the envelope of a body. */
  envelope(bytes: Uint8Array): Envelope {
    if (!protobufMagic.every((byte, i) => bytes[i] === byte))
      throw new ProtobufError(`provided data does not appear to be a protobuf message, expected prefix [${protobufMagic.join(' ')}]`)
    return guarded(() => {
      const envelope: { apiVersion: string; kind: string; raw: Uint8Array } = { apiVersion: '', kind: '', raw: new Uint8Array() }
      const reader = protobuf.Reader.create(bytes.subarray(protobufMagic.length))
      eachField(reader, reader.len, (number) => {
        if (number === 1)
          eachField(reader, reader.uint32() + reader.pos, (part) => {
            if (part === 1) envelope.apiVersion = reader.string()
            else if (part === 2) envelope.kind = reader.string()
            else return false
            return true
          })
        else if (number === 2) envelope.raw = reader.bytes()
        else return false
        return true
      })
      return envelope
    })
  },

  /** Decodes an envelope's `raw` into the same form as decodeValue() returns. */
  message(bytes: Uint8Array, schema: ObjectSchema): Record<string, unknown> {
    return guarded(() => {
      const reader = Object.assign(protobuf.Reader.create(bytes), { structs: new StructCount() })
      return readObject(reader, reader.len, schema, 0)
    })
  },
}

function guarded<T>(read: () => T): T {
  try {
    return read()
  } catch (error) {
    if (error instanceof RangeError) throw new ProtobufError('unexpected EOF')
    if (error instanceof SyntaxError || error instanceof ScalarError) throw new ProtobufError(error.message)
    // Only protobufjs's reader throws plain Errors here, for malformed bytes.
    if (error instanceof Error && Object.getPrototypeOf(error) === Error.prototype) throw new ProtobufError(gogoMessage(error.message))
    throw error
  }
}

/** Translates a protobufjs error message to that of gogo/protobuf's generated code. */
function gogoMessage(message: string): string {
  if (message === 'invalid varint encoding' || message === 'invalid tag encoding') return 'proto: integer overflow'
  const wireType = /^invalid wire type (\d)/.exec(message)?.[1]
  return wireType === undefined ? `proto: ${message}` : `proto: illegal wireType ${wireType}`
}

/** Calls `take` for each field up to `end`, and skips the field if it returns false. */
function eachField(reader: protobuf.Reader, end: number, take: (number: number) => boolean): void {
  if (end > reader.len) throw new ProtobufError('unexpected EOF')
  while (reader.pos < end) {
    const tag = reader.uint32()
    if (!take(tag >>> 3)) reader.skipType(tag & 7)
  }
}

/** The maximum nesting depth of messages. */
const depthMax = 1_000

type ObjectReader = protobuf.Reader & { readonly structs: StructCount }

function readObject(reader: ObjectReader, end: number, schema: ObjectSchema, depth: number): Record<string, unknown> {
  if (depth > depthMax) throw new ProtobufError('exceeded max depth')
  if (!reader.structs.add()) throw new ProtobufError(tooManyStructs)
  const values: unknown[] = []
  readSlots(reader, end, slotsOf(schema), values, depth)
  return assemble(values, layoutOf(schema))
}

function readSlots(reader: ObjectReader, end: number, slots: Slots, values: unknown[], depth: number): void {
  eachField(reader, end, (number) => {
    const slot = slots.get(number)
    if (!slot) return false
    if (slot.type === 'inlined') readSlots(reader, reader.uint32() + reader.pos, slot.slots, values, depth)
    else {
      const value = readField(reader, slot.field.type, values[slot.position], depth)
      if (value !== undefined) values[slot.position] = value
    }
    return true
  })
}

/** Reads one occurrence of a field. Each occurrence of a list or map field adds to `before`. */
function readField(reader: ObjectReader, type: TypeSchema, before: unknown, depth: number): unknown {
  switch (type.type) {
    case 'list':
      if (type.wrapped) return readWrapped(reader, type, depth)
      if (!Array.isArray(before)) return [readOne(reader, type.items, depth)]
      before.push(readOne(reader, type.items, depth))
      return before
    case 'map': {
      const map = (before as Record<string, unknown> | undefined) ?? {}
      let key = ''
      let value: unknown
      eachField(reader, reader.uint32() + reader.pos, (number) => {
        if (number === 1) key = reader.string()
        else if (number === 2) value = readField(reader, type.values, undefined, depth)
        else return false
        return true
      })
      put(map, key, value ?? zeroElement(type.values))
      return map
    }
    default:
      return readOne(reader, type, depth)
  }
}

function readWrapped(reader: ObjectReader, type: Extract<TypeSchema, { type: 'list' }>, depth: number): unknown[] {
  const items: unknown[] = []
  eachField(reader, reader.uint32() + reader.pos, (number) => {
    if (number !== 1) return false
    items.push(readOne(reader, type.items, depth))
    return true
  })
  return items
}

function readOne(reader: ObjectReader, type: TypeSchema, depth: number): unknown {
  if (type.type === 'object') return readObject(reader, reader.uint32() + reader.pos, type.object, depth + 1)
  if (type.type === 'any' && type.object) return readSchemaOr(reader, type.form, type.object, depth)
  return readScalar(reader, type)
}

/** JSONSchemaPropsOrArray {schema, jSONSchemas}, OrBool {allows, schema}, OrStringArray {schema, property}. */
function readSchemaOr(reader: ObjectReader, form: string | undefined, object: ObjectSchema, depth: number): unknown {
  const list: unknown[] = []
  let schema: unknown
  let allows = false
  eachField(reader, reader.uint32() + reader.pos, (number) => {
    const schemaNumber = form === 'JSONSchemaPropsOrBool' ? 2 : 1
    if (number === schemaNumber) schema = readObject(reader, reader.uint32() + reader.pos, object, depth + 1)
    else if (number === 1) allows = reader.bool()
    else if (number === 2)
      list.push(form === 'JSONSchemaPropsOrArray' ? readObject(reader, reader.uint32() + reader.pos, object, depth + 1) : reader.string())
    else return false
    return true
  })
  return schema ?? (form === 'JSONSchemaPropsOrBool' ? allows : list)
}

/** Encodes an object as a complete body, with the envelope. */
export function encodeProtobuf(object: Readonly<Record<string, unknown>>, schema: ObjectSchema, type: TypeMeta): Uint8Array {
  return envelopeOf(type, encodeMessage(object, schema))
}

/** Encodes an object as a bare message, for use in an envelope, a list or another message. */
export function encodeMessage(object: Readonly<Record<string, unknown>>, schema: ObjectSchema): Uint8Array {
  const writer = protobuf.Writer.create()
  writeSlots(writer, slotsOf(schema), object)
  return writer.finish()
}

function writeSlots(writer: protobuf.Writer, slots: Slots, object: Readonly<Record<string, unknown>>): void {
  for (const [number, slot] of slots) {
    if (slot.type === 'inlined') {
      writer.uint32((number << 3) | 2).fork()
      writeSlots(writer, slot.slots, object)
      writer.ldelim()
      continue
    }
    const value = object[slot.field.name]
    if (value !== undefined && value !== null) writeField(writer, number, slot.field.type, value)
    else if (!slot.field.pointer) writeZero(writer, number, slot.field.type)
  }
}

/** Writes a zero value, as Go does for every non-pointer field. */
function writeZero(writer: protobuf.Writer, number: number, type: TypeSchema): void {
  if (type.type === 'list' || type.type === 'map' || (type.type === 'string' && type.format === 'byte')) return
  writeField(writer, number, type, type.type === 'object' ? {} : zeroOf(type))
}

function writeField(writer: protobuf.Writer, number: number, type: TypeSchema, value: unknown): void {
  switch (type.type) {
    case 'list':
      if (type.wrapped) {
        writer.uint32((number << 3) | 2).fork()
        for (const item of value as unknown[]) writeField(writer, 1, type.items, item)
        writer.ldelim()
      } else for (const item of value as unknown[]) writeField(writer, number, type.items, item)
      return
    case 'map':
      for (const key of Object.keys(value as object).sort()) {
        writer
          .uint32((number << 3) | 2)
          .fork()
          .uint32(10)
          .string(key)
        writeField(writer, 2, type.values, (value as Record<string, unknown>)[key])
        writer.ldelim()
      }
      return
    case 'object':
      writer.uint32((number << 3) | 2).fork()
      writeSlots(writer, slotsOf(type.object), value as Record<string, unknown>)
      writer.ldelim()
      return
    case 'any':
      if (type.object) return writeSchemaOr(writer, number, type.form, type.object, value)
      return writeScalar(writer, number, type, value)
    default:
      writeScalar(writer, number, type, value)
  }
}

function writeSchemaOr(writer: protobuf.Writer, number: number, form: string | undefined, object: ObjectSchema, value: unknown): void {
  const schema: TypeSchema = { type: 'object', object }
  const isSchema = isRecord(value)
  writer.uint32((number << 3) | 2).fork()
  if (form === 'JSONSchemaPropsOrBool') writeScalar(writer, 1, { type: 'boolean' }, isSchema || value === true)
  if (isSchema) writeField(writer, form === 'JSONSchemaPropsOrBool' ? 2 : 1, schema, value)
  else if (Array.isArray(value))
    for (const item of value) writeField(writer, 2, form === 'JSONSchemaPropsOrArray' ? schema : { type: 'string' }, item)
  writer.ldelim()
}
