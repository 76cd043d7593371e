/**
 * Encodes and decodes the messages of generated/messages.ts with protobufjs. 64-bit integers are numbers: values beyond 2^53 - 1 are
 * clamped. No revision, lease or member id that the store generates is that large.
 */
import protobuf from 'protobufjs/light.js'
import { type Messages, messages } from './generated/messages.js'

/** A message to be encoded. Omitted fields take their defaults. */
export type Sent<T> = T extends Uint8Array
  ? T
  : T extends readonly (infer U)[]
    ? readonly Sent<U>[]
    : T extends object
      ? { readonly [K in keyof T]?: Sent<T[K]> | undefined }
      : T

export type MessageName = keyof Messages

const root = new protobuf.Root()
for (const [name, table] of Object.entries<string>(messages)) {
  const fields: Record<string, protobuf.IField> = {}
  for (const text of table === '' ? [] : table.split(', ')) {
    const [field = '', id, type = ''] = text.split(' ')
    fields[field] = type.startsWith('*') ? { id: Number(id), type: type.slice(1), rule: 'repeated' } : { id: Number(id), type }
  }
  root.add(protobuf.Type.fromJSON(name, { fields }))
}
root.resolveAll()

const typeOf = (name: MessageName): protobuf.Type => root.get(name) as protobuf.Type

export function encode<N extends MessageName>(name: N, value: Sent<Messages[N]>): Uint8Array {
  return typeOf(name)
    .encode(value as object)
    .finish()
}

/** The message as a plain object with every default filled in. Throws for malformed bytes, and beyond 100 levels of nesting. */
export function decode<N extends MessageName>(name: N, bytes: Uint8Array): Messages[N] {
  const type = typeOf(name)
  return plainMessage(type, type.decode(bytes)) as Messages[N]
}

function plainMessage(type: protobuf.Type, message: object): object {
  const plain: Record<string, unknown> = {}
  for (const field of type.fieldsArray) {
    const value = (message as Record<string, unknown>)[field.name]
    plain[field.name] = field.repeated ? (value as unknown[]).map((one) => plainValue(field, one)) : plainValue(field, value)
  }
  return plain
}

function plainValue(field: protobuf.Field, value: unknown): unknown {
  if (field.resolvedType) return value ? plainMessage(field.resolvedType as protobuf.Type, value) : undefined
  // A copy, so that a stored value does not keep the whole network buffer alive.
  if (field.bytes) return new Uint8Array(value as Uint8Array)
  if (typeof value !== 'object') return value
  const number = protobuf.util.LongBits.from(value as protobuf.Long).toNumber(field.type === 'uint64')
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, number))
}
