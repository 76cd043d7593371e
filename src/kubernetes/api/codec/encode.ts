/**
 * Converts objects to Kubernetes' wire form. Fields are in Go's order, empty omitempty fields are dropped, and other empty fields are
 * written (`"lastProbeTime": null`, `"status": {}`). Objects inside the server contain no nulls.
 */
import { put } from '../../../base/records.js'
import type { CustomForm, FieldSchema, ObjectSchema, TypeSchema } from '../schema/types.js'
import { exactJson } from './exact-json.js'
import { ordered } from './json-text.js'
import { layoutOf, zeroOf } from './layout.js'

/** Returns the wire form of an object, without fields that the schema lacks. The input is not modified. */
export function toWire(object: Readonly<Record<string, unknown>>, schema: ObjectSchema): Record<string, unknown> {
  if (schema.custom) return customWire(object, schema.custom)
  const wire: Record<string, unknown> = {}
  const { fields, positions } = layoutOf(schema)
  const values: unknown[] = []
  for (const key of Object.keys(object)) {
    const position = positions.get(key)
    if (position !== undefined) values[position] = object[key]
  }
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i]
    if (field === undefined) break
    if (values[i] === undefined && !field.always) continue
    const value = wireField(values[i], field)
    if (value !== undefined) wire[field.name] = value
  }
  if (schema.preserveUnknown) for (const key of Object.keys(object)) if (!schema.fields.has(key)) put(wire, key, object[key])
  return wire
}

/** Writes a custom resource's own fields unchanged but with sorted keys, so that equal objects encode identically. */
function customWire({ metadata, ...rest }: Readonly<Record<string, unknown>>, form: CustomForm): Record<string, unknown> {
  return { ...(ordered(rest) as Record<string, unknown>), metadata: toWire((metadata ?? {}) as Record<string, unknown>, form.metadata) }
}

/** toWire() as compact JSON. */
export function encodeJson(object: Readonly<Record<string, unknown>>, schema: ObjectSchema): string {
  return exactJson(toWire(object, schema))
}

function wireField(value: unknown, field: FieldSchema): unknown {
  if (value === undefined || value === null) return field.always ? zeroWireValue(field) : undefined
  const wire = wireValue(value, field.type)
  // In a schema, Go writes an empty list of `items` as null, and reads that back as absent.
  if (field.type.type === 'any' && field.type.form === 'JSONSchemaPropsOrArray' && Array.isArray(wire) && isEmpty(wire)) return undefined
  if (field.pointer) return wire
  if (field.type.type === 'list' || field.type.type === 'map') return isEmpty(wire) ? (field.always ? null : undefined) : wire
  return !field.always && (wire === '' || wire === 0 || wire === false) ? undefined : wire
}

/** Returns what Go writes for an unset field without omitempty. */
function zeroWireValue(field: FieldSchema): unknown {
  if (field.pointer) return null
  if (field.type.type === 'object') return toWire({}, field.type.object)
  return zeroOf(field.type) ?? null
}

function isEmpty(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0
  for (const _ in value as object) return false
  return true
}

function wireValue(value: unknown, type: TypeSchema): unknown {
  switch (type.type) {
    case 'object':
      return toWire(value as Record<string, unknown>, type.object)
    case 'list':
      return simple(type.items) ? value : (value as unknown[]).map((item) => wireValue(item, type.items))
    case 'map': {
      if (simple(type.values)) return value
      const wire: Record<string, unknown> = {}
      for (const [key, member] of Object.entries(value as object)) put(wire, key, wireValue(member, type.values))
      return wire
    }
    case 'any':
      return type.object && typeof value === 'object' && value !== null ? wireOpaque(value, type.object) : value
    default:
      return value
  }
}

const simple = (type: TypeSchema): boolean => type.type !== 'object' && type.type !== 'list' && type.type !== 'map' && type.type !== 'any'

function wireOpaque(value: object, schema: ObjectSchema): unknown {
  if (Array.isArray(value))
    return value.map((item: unknown) =>
      typeof item === 'object' && item !== null ? toWire(item as Record<string, unknown>, schema) : item,
    )
  return toWire(value as Record<string, unknown>, schema)
}
