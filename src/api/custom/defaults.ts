/** Fills in what the schema of a custom resource says of absent fields (apiextensions-apiserver's schema/defaulting). */
import { getOwn, put } from '../../base/records.js'
import { additionalOf, itemsOf, type Schema } from '../validation/apiextensions/schema-parts.js'
import { isFields, propertyOf } from './prune.js'

const hasDefault = (schema: Schema): boolean => schema.default !== undefined && schema.default !== null

/** Whether a null stands there that the schema does not allow: it counts as absent. */
const isVoid = (value: unknown, schema: Schema | undefined): boolean => value === null && schema !== undefined && !schema.nullable

/** Fills in defaults, in place. */
export function fillDefaults(value: unknown, schema: Schema | undefined): void {
  if (!schema || !leadsToDefault(schema)) return
  if (Array.isArray(value)) {
    const items = itemsOf(schema)?.schema
    for (let i = 0; i < value.length; i++) {
      if (items && isVoid(value[i], items)) value[i] = structuredClone(items.default ?? null)
      fillDefaults(value[i], items)
    }
    return
  }
  if (!isFields(value)) return
  for (const [name, property] of Object.entries(schema.properties ?? {}))
    if (hasDefault(property) && (!Object.hasOwn(value, name) || isVoid(value[name], property)))
      put(value, name, structuredClone(property.default))
  const additional = additionalOf(schema)?.schema
  for (const name of Object.keys(value)) {
    const property = propertyOf(schema, name)
    if (!property && additional && isVoid(getOwn(value, name), additional)) put(value, name, structuredClone(additional.default ?? null))
    fillDefaults(getOwn(value, name), property ?? additional)
  }
}

const known = new WeakMap<Schema, boolean>()

/** Whether there is any default in the schema: most have none, and objects are read often. */
function leadsToDefault(schema: Schema): boolean {
  let leads = known.get(schema)
  if (leads === undefined) {
    const parts = [...Object.values(schema.properties ?? {}), itemsOf(schema)?.schema, additionalOf(schema)?.schema]
    leads = parts.some((part) => part !== undefined && (hasDefault(part) || leadsToDefault(part)))
    known.set(schema, leads)
  }
  return leads
}
