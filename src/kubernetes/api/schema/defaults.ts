/**
 * Applies the defaults that the published schema declares, such as a port's protocol TCP or a disk's fsType ext4. All other defaulting is
 * in the kind's Strategy.applyDefaults, which runs afterwards.
 */

import { cloneJson } from '../../../base/records.js'
import type { FieldSchema, ObjectSchema, TypeSchema } from './types.js'

/** Applies defaults in place. A zero value counts as absent unless the Go field is a pointer. */
export function applySchemaDefaults(object: Record<string, unknown>, schema: ObjectSchema): void {
  for (const field of defaultedFields(schema)) {
    const value = object[field.name]
    const absent = value === undefined || value === null || (!field.pointer && (value === '' || value === 0))
    if (absent && field.default !== undefined) object[field.name] = cloneJson(field.default)
    else if (!absent) applyWithin(value, field.type)
  }
}

function applyWithin(value: unknown, type: TypeSchema): void {
  if (typeof value !== 'object' || value === null) return
  switch (type.type) {
    case 'object':
      applySchemaDefaults(value as Record<string, unknown>, type.object)
      return
    case 'list':
      for (const item of value as unknown[]) applyWithin(item, type.items)
      return
    case 'map':
      for (const member of Object.values(value)) applyWithin(member, type.values)
      return
    default:
  }
}

const cache = new WeakMap<ObjectSchema, readonly FieldSchema[]>()

/** Returns the fields that have a default or contain one. */
function defaultedFields(schema: ObjectSchema): readonly FieldSchema[] {
  let fields = cache.get(schema)
  if (!fields) {
    fields = [...schema.fields.values()].filter((field) => field.default !== undefined || containsDefault(field.type, new Set([schema])))
    cache.set(schema, fields)
  }
  return fields
}

function containsDefault(type: TypeSchema, seen: Set<ObjectSchema>): boolean {
  switch (type.type) {
    case 'list':
      return containsDefault(type.items, seen)
    case 'map':
      return containsDefault(type.values, seen)
    case 'object': {
      if (seen.has(type.object)) return false
      seen.add(type.object)
      return [...type.object.fields.values()].some((field) => field.default !== undefined || containsDefault(field.type, seen))
    }
    default:
      return false
  }
}
