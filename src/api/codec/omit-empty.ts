/**
 * Removes empty lists and maps as Go's omitempty does. In memory, and so in validation errors, Go distinguishes empty from absent, but its
 * encoding does not. A decoded object therefore keeps empty collections until it is validated. They are removed before it is compared with
 * the stored object or its managed fields are computed.
 */
import type { CustomForm, ObjectSchema, TypeSchema } from '../schema/types.js'

/** The object, list and map fields of a schema, with whether Go omits each when it is empty. */
type CompositeFields = ReadonlyMap<string, { readonly type: TypeSchema; readonly omits: boolean }>

const cache = new WeakMap<ObjectSchema, CompositeFields>()

/** Returns the object without the empty collections that omitempty drops, or the same object if there are none. */
export function omitEmpty<T extends object>(object: T, schema: ObjectSchema): T {
  if (schema.custom) return customFields(object, schema.custom)
  const composites = compositeFieldsOf(schema)
  let kept: Record<string, unknown> | undefined
  for (const name in object) {
    const value: unknown = object[name]
    if (typeof value !== 'object' || value === null) continue
    const composite = composites.get(name)
    if (composite === undefined) continue
    const written = composite.omits && isEmpty(value) ? undefined : omitEmptyIn(value, composite.type)
    if (written === value) continue
    kept ??= { ...object } as Record<string, unknown>
    if (written === undefined) delete kept[name]
    else kept[name] = written
  }
  return (kept as T | undefined) ?? object
}

/** In a custom resource only the metadata is a Go struct. The other fields stay as they were sent. */
function customFields<T extends object>(object: T, form: CustomForm): T {
  const { metadata } = object as { readonly metadata?: object }
  const written = metadata && omitEmpty(metadata, form.metadata)
  return written === metadata ? object : { ...object, metadata: written }
}

function compositeFieldsOf(schema: ObjectSchema): CompositeFields {
  let composites = cache.get(schema)
  if (composites === undefined) {
    const fields = [...schema.fields.values()].filter(({ type }) => isComposite(type))
    const omits = (type: TypeSchema): boolean => type.type === 'list' || type.type === 'map'
    composites = new Map(fields.map(({ name, type, pointer, always }) => [name, { type, omits: omits(type) && !pointer && !always }]))
    cache.set(schema, composites)
  }
  return composites
}

const isComposite = ({ type }: TypeSchema): boolean => type === 'object' || type === 'list' || type === 'map'

function omitEmptyIn(value: object, type: TypeSchema): object {
  if (type.type === 'object') return omitEmpty(value, type.object)
  if (type.type === 'list' && isComposite(type.items)) return omitEmptyInItems(value as unknown[], type.items)
  if (type.type === 'map' && isComposite(type.values)) {
    const members = Object.values(value)
    const written = omitEmptyInItems(members, type.values)
    return written === members ? value : Object.fromEntries(Object.keys(value).map((key, i) => [key, written[i]]))
  }
  return value
}

/** Removes empty collections from each item. Returns the same list if nothing changes. */
function omitEmptyInItems(items: readonly unknown[], type: TypeSchema): readonly unknown[] {
  let list: unknown[] | undefined
  for (let i = 0; i < items.length; i++) {
    const item = items[i]
    if (typeof item !== 'object' || item === null) continue
    const written = omitEmptyIn(item, type)
    if (written !== item) (list ??= [...items])[i] = written
  }
  return list ?? items
}

function isEmpty(value: object): boolean {
  if (Array.isArray(value)) return value.length === 0
  for (const _ in value) return false
  return true
}
