/** Applies schema defaults to custom resources (apiextensions-apiserver's schema/defaulting). */

import { cloneJson, getOwn, isRecord, put } from '../../../base/records.js'
import { exactJson } from '../codec/exact-json.js'
import { additionalOf, itemsOf, type Schema } from '../validation/apiextensions/schema-parts.js'
import { propertyOf } from './prune.js'

const hasDefault = (schema: Schema): boolean => schema.default !== undefined && schema.default !== null

/** Reports whether the value is null and the schema is not nullable. Such a value counts as absent. */
const isDisallowedNull = (value: unknown, schema: Schema | undefined): boolean => value === null && schema !== undefined && !schema.nullable

/** Each item of a list gets its own copy of a default, so a small object can grow without bound. No store holds more than this. */
export const defaultedCharactersMax = 4 * 1024 * 1024

/** Applies defaults in place. Returns false if they exceed defaultedCharactersMax, in which case the rest are left out. */
export function fillDefaults(object: unknown, root: Schema | undefined): boolean {
  let characters = 0

  function defaultOf(name: string, { default: value = null }: Schema): unknown {
    characters += name.length + exactJson(value).length
    return cloneJson(value)
  }

  function fill(value: unknown, schema: Schema | undefined): void {
    if (!schema || !containsDefault(schema) || characters > defaultedCharactersMax) return
    if (Array.isArray(value)) {
      const items = itemsOf(schema)?.schema
      for (let i = 0; i < value.length && characters <= defaultedCharactersMax; i++) {
        if (items && isDisallowedNull(value[i], items)) value[i] = defaultOf('', items)
        fill(value[i], items)
      }
      return
    }
    if (!isRecord(value)) return
    for (const [name, property] of Object.entries(schema.properties ?? {}))
      if (hasDefault(property) && (!Object.hasOwn(value, name) || isDisallowedNull(value[name], property)))
        put(value, name, defaultOf(name, property))
    const additional = additionalOf(schema)?.schema
    for (const name of Object.keys(value)) {
      if (characters > defaultedCharactersMax) return
      const property = propertyOf(schema, name)
      if (!property && additional && isDisallowedNull(getOwn(value, name), additional)) put(value, name, defaultOf('', additional))
      fill(getOwn(value, name), property ?? additional)
    }
  }

  fill(object, root)
  return characters <= defaultedCharactersMax
}

const cache = new WeakMap<Schema, boolean>()

/** Reports whether the schema contains any default. Most do not, which lets frequent reads skip the walk. */
function containsDefault(schema: Schema): boolean {
  let contains = cache.get(schema)
  if (contains === undefined) {
    const parts = [...Object.values(schema.properties ?? {}), itemsOf(schema)?.schema, additionalOf(schema)?.schema]
    contains = parts.some((part) => part !== undefined && (hasDefault(part) || containsDefault(part)))
    cache.set(schema, contains)
  }
  return contains
}
