/**
 * The types that mutating admission policies may construct: untyped partial objects such as `Object{spec: Object.spec{...}}`, and
 * `JSONPatch{op: "add", path: "/a", value: 1}` (apiserver's pkg/cel/mutation).
 */
import { toBase64 } from '../../../base/bytes.js'
import { wholeNumber } from '../codec/json-text.js'
import { equalMaps } from './compare.js'
import type { Struct } from './environment.js'
import { formatDuration, formatTimestamp } from './functions/time.js'
import { dynType, stringType, structType } from './types.js'
import { CelError, Duration, EntryMap, List, Mapping, Opaque, Timestamp, Uint, type Value } from './values.js'

export const objectType = structType('Object')
export const patchType = structType('JSONPatch')

/** A constructed value. For a partial object, the type name is its field path. */
export class ConstructedObject extends Opaque {
  readonly typeName: string
  readonly fields: ReadonlyMap<string, Value>
  constructor(typeName: string, fields: ReadonlyMap<string, Value>) {
    super()
    this.typeName = typeName
    this.fields = fields
  }
  equals(other: Value): boolean | CelError {
    if (!(other instanceof ConstructedObject) || other.typeName !== this.typeName) return false
    return equalMaps(new EntryMap(this.fields), new EntryMap(other.fields))
  }
}

const patchFields: ReadonlySet<string> = new Set(['op', 'path', 'from'])

/** Resolves a type name such as `Object`, `Object.metadata.labels` or `JSONPatch`. */
export function constructibleStruct(name: string): Struct | undefined {
  const isPatch = name === patchType.name
  if (!isPatch && name !== objectType.name && !name.startsWith(`${objectType.name}.`)) return undefined
  return {
    type: structType(name),
    field: (field) => (isPatch ? (patchFields.has(field) ? stringType : field === 'value' ? dynType : undefined) : dynType),
    make: (fields) => new ConstructedObject(name, fields),
  }
}

/** Converts a value to JSON. Throws an Error if the value has no JSON form. */
export function toJson(value: Value): unknown {
  if (value instanceof ConstructedObject) return Object.fromEntries([...value.fields].map(([name, field]) => [name, toJson(field)]))
  if (value instanceof List) return [...value].map(toJson)
  if (value instanceof Mapping)
    return Object.fromEntries(
      [...value.keys()].map((key) => {
        if (typeof key !== 'string') throw new Error(`map key "${String(key)}" is not string`)
        return [key, toJson(value.find(key) as Value)]
      }),
    )
  if (typeof value === 'bigint') return wholeNumber(value)
  if (value instanceof Uint) return Number(value.value)
  if (value instanceof Uint8Array) return toBase64(value)
  if (value instanceof Timestamp) return formatTimestamp(value)
  if (value instanceof Duration) return formatDuration(value)
  if (typeof value === 'object' && value !== null)
    throw new Error(value instanceof CelError ? value.message : 'the value has no form in JSON')
  return value
}

/** Returns an error message for each nested object whose type name does not match its field path. */
export const typeNameErrors = (value: Value | undefined): string[] =>
  value instanceof ConstructedObject ? checkTypeNames(value, value.typeName) : []

function checkTypeNames(value: Value, path: string): string[] {
  if (value instanceof List) return [...value].flatMap((one) => checkTypeNames(one, path))
  if (value instanceof Mapping) return [...value.keys()].flatMap((key) => checkTypeNames(value.find(key) as Value, path))
  if (!(value instanceof ConstructedObject)) return []
  const mismatch = `unexpected type name "${value.typeName}", expected "${path}", which matches field name path from root Object type`
  const inside = [...value.fields].flatMap(([name, field]) => checkTypeNames(field, `${path}.${name}`))
  return value.typeName === path ? inside : [mismatch, ...inside]
}
