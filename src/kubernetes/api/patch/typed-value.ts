/**
 * Schema helpers for server-side apply: whether a value is a leaf or has children, and what an absent field implies. The rules are those of
 * structured-merge-diff/typed, on the schema that kube-openapi's schemaconv derives from the published API.
 */
import { getOwn, isRecord } from '../../../base/records.js'
import type { FieldSchema, ObjectSchema, TypeSchema } from '../schema/types.js'

/** A JSON object. */
export type Fields = Readonly<Record<string, unknown>>

export function asFields(value: unknown): Fields | undefined {
  return isRecord(value) ? value : undefined
}

export function asList(value: unknown): readonly unknown[] | undefined {
  return Array.isArray(value) ? value : undefined
}

/** Reports whether the object has no defined field. */
export function hasNoFields(fields: Fields | undefined): boolean {
  for (const name in fields) if (getOwn(fields, name) !== undefined) return false
  return true
}

/** How a type is walked: as a leaf, as an object or map with fields, or as a list of addressable items. */
export type Shape = 'scalar' | 'atomic' | 'fields' | 'items'

/** Returns the shape of a type. For a free-form type it is deduced from `value`. */
export function shapeOf(type: TypeSchema, value: unknown): Shape {
  switch (type.type) {
    case 'object':
      return (type.mapType ?? type.object.mapType) === 'atomic' ? 'atomic' : 'fields'
    case 'map':
      return type.mapType === 'atomic' ? 'atomic' : 'fields'
    case 'list':
      return type.listType === 'atomic' ? 'atomic' : 'items'
    case 'any':
      if (type.form === 'RawExtension' || Array.isArray(value)) return 'atomic'
      return value === null || value === undefined || typeof value === 'object' ? 'fields' : 'scalar'
    default:
      return 'scalar'
  }
}

const freeForm: TypeSchema = { type: 'any' }

/** Returns the struct field with this name, if the type is a struct. */
export function namedField(type: TypeSchema, name: string): FieldSchema | undefined {
  return type.type === 'object' ? type.object.fields.get(name) : undefined
}

/** Returns the type of a struct field or map value. */
export function childType(type: TypeSchema, name: string): TypeSchema {
  if (type.type === 'object') return type.object.fields.get(name)?.type ?? freeForm
  return type.type === 'map' ? type.values : freeForm
}

/** Wraps an object schema as a TypeSchema. */
export function typeOf(schema: ObjectSchema): TypeSchema {
  let type = types.get(schema)
  if (type === undefined) types.set(schema, (type = { type: 'object', object: schema }))
  return type
}

const types = new WeakMap<ObjectSchema, TypeSchema>()
const emptyFields: Fields = Object.freeze({})
const impliedStrings: Readonly<Record<string, unknown>> = { plain: '', quantity: '0', 'int-or-string': 0, duration: '0s' }

/**
 * Returns the implied value of an absent field. A field without omitempty is present as its zero value (an empty object for a struct), so
 * setting it is a modification and not an addition. Returns undefined for other fields.
 */
export function impliedValue(field: FieldSchema | undefined): unknown {
  if (field === undefined || field.always !== true) return undefined
  if (field.pointer) return null
  switch (field.type.type) {
    case 'object':
      return emptyFields
    case 'string':
      return impliedStrings[field.type.format ?? 'plain'] ?? null
    case 'integer':
    case 'number':
      return 0
    case 'boolean':
      return false
    default:
      return null
  }
}

const nulls = new WeakMap<ObjectSchema, readonly string[]>()

/** Returns the fields that Go writes as null when they are unset. */
export function writtenAsNull(type: TypeSchema): readonly string[] {
  if (type.type !== 'object') return []
  let names = nulls.get(type.object)
  if (names === undefined) {
    names = [...type.object.fields.values()].filter((field) => impliedValue(field) === null).map(({ name }) => name)
    nulls.set(type.object, names)
  }
  return names
}
