/**
 * Removes empty lists and maps where Go loses them. In memory, and so in validation errors, Go distinguishes empty from absent, but its
 * encodings do not. A decoded object therefore keeps empty collections until it is validated. They are removed before it is compared with
 * the stored object or its managed fields are computed.
 */
import { shapeOf } from '../patch/typed-value.js'
import type { FieldSchema, ObjectSchema, TypeSchema } from '../schema/types.js'

interface Rule {
  /** Whether an empty list or map in this field is removed. */
  readonly omits: boolean
  /** The field's type, if collections inside it are removed too. */
  readonly inside: TypeSchema | undefined
}

/** Returns the rules of a schema's composite fields. */
type Rules = (schema: ObjectSchema) => ReadonlyMap<string, Rule>

function rulesBy(ruleOf: (field: FieldSchema) => Rule): Rules {
  const cache = new WeakMap<ObjectSchema, ReadonlyMap<string, Rule>>()
  return (schema) => {
    let rules = cache.get(schema)
    if (rules === undefined) {
      // In a custom resource only the metadata is a Go struct. The other fields stay as they were sent.
      const fields = [...schema.fields.values()].filter(({ name, type }) => (schema.custom ? name === 'metadata' : isComposite(type)))
      cache.set(schema, (rules = new Map(fields.map((field) => [field.name, ruleOf(field)]))))
    }
    return rules
  }
}

const isCollection = ({ type }: TypeSchema): boolean => type === 'list' || type === 'map'
const isComposite = (type: TypeSchema): boolean => isCollection(type) || 'object' in type

const stored = rulesBy(({ type, pointer }) => ({ omits: isCollection(type) && !pointer, inside: type }))
const tracked = rulesBy(({ type, pointer, always }) => ({
  omits: isCollection(type) && !pointer && !always,
  inside: type.type === 'list' && shapeOf(type, undefined) === 'atomic' ? undefined : type,
}))

/** Returns the object as storage gives it back, or the same object if that is no change. Protobuf cannot hold any empty collection. */
export const omitEmpty = <T extends object>(object: T, schema: ObjectSchema): T => omitInObject(object, schema, stored)

/** Returns the object as the field manager sees it. Only omitempty hides a collection, and atomic lists are compared as they are. */
export const omitUntracked = <T extends object>(object: T, schema: ObjectSchema): T => omitInObject(object, schema, tracked)

function omitInObject<T extends object>(object: T, schema: ObjectSchema, rules: Rules): T {
  const byName = rules(schema)
  let kept: Record<string, unknown> | undefined
  for (const name in object) {
    const value: unknown = object[name]
    if (typeof value !== 'object' || value === null) continue
    const rule = byName.get(name)
    if (rule === undefined) continue
    const written = rule.omits && isEmpty(value) ? undefined : rule.inside ? omitIn(value, rule.inside, rules) : value
    if (written === value) continue
    kept ??= { ...object } as Record<string, unknown>
    if (written === undefined) delete kept[name]
    else kept[name] = written
  }
  return (kept as T | undefined) ?? object
}

function omitIn(value: object, type: TypeSchema, rules: Rules): object {
  if ((type.type === 'object' || type.type === 'any') && type.object) return omitInObject(value, type.object, rules)
  if (type.type === 'list' && isComposite(type.items)) return omitInItems(value as unknown[], type.items, rules)
  if (type.type === 'map' && isComposite(type.values)) {
    const members = Object.values(value)
    const written = omitInItems(members, type.values, rules)
    return written === members ? value : Object.fromEntries(Object.keys(value).map((key, i) => [key, written[i]]))
  }
  return value
}

/** Removes empty collections from each item. Returns the same list if nothing changes. */
function omitInItems(items: readonly unknown[], type: TypeSchema, rules: Rules): readonly unknown[] {
  let list: unknown[] | undefined
  for (let i = 0; i < items.length; i++) {
    const item = items[i]
    if (typeof item !== 'object' || item === null) continue
    const written = omitIn(item, type, rules)
    if (written !== item) (list ??= [...items])[i] = written
  }
  return list ?? items
}

function isEmpty(value: object): boolean {
  if (Array.isArray(value)) return value.length === 0
  for (const _ in value) return false
  return true
}
