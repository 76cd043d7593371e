/** Applies schema defaults to custom resources (apiextensions-apiserver's schema/defaulting). */
import { cloneJson, getOwn, isRecord, put } from '../../base/records.js'
import { additionalOf, itemsOf, type Schema } from '../validation/apiextensions/schema-parts.js'
import { propertyOf } from './prune.js'

const hasDefault = (schema: Schema): boolean => schema.default !== undefined && schema.default !== null

/** Reports whether the value is null and the schema is not nullable. Such a value counts as absent. */
const isDisallowedNull = (value: unknown, schema: Schema | undefined): boolean => value === null && schema !== undefined && !schema.nullable

/** Applies defaults in place. */
export function fillDefaults(value: unknown, schema: Schema | undefined): void {
  if (!schema || !containsDefault(schema)) return
  if (Array.isArray(value)) {
    const items = itemsOf(schema)?.schema
    for (let i = 0; i < value.length; i++) {
      if (items && isDisallowedNull(value[i], items)) value[i] = cloneJson(items.default ?? null)
      fillDefaults(value[i], items)
    }
    return
  }
  if (!isRecord(value)) return
  for (const [name, property] of Object.entries(schema.properties ?? {}))
    if (hasDefault(property) && (!Object.hasOwn(value, name) || isDisallowedNull(value[name], property)))
      put(value, name, cloneJson(property.default))
  const additional = additionalOf(schema)?.schema
  for (const name of Object.keys(value)) {
    const property = propertyOf(schema, name)
    if (!property && additional && isDisallowedNull(getOwn(value, name), additional))
      put(value, name, cloneJson(additional.default ?? null))
    fillDefaults(getOwn(value, name), property ?? additional)
  }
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
