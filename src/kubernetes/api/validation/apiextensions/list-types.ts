/** Checks that lists of type set or map have no duplicates (apiextensions-apiserver's pkg/apiserver/schema/listtype). */
import { isRecord } from '../../../../base/records.js'
import { exactJson } from '../../codec/exact-json.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, invalid } from '../field-path.js'
import { additionalOf, itemsOf, type Schema } from './schema-parts.js'

/** Reports each duplicated set item or map key once, recursively. */
export function listTypeErrors(value: unknown, schema: Schema | undefined, path: FieldPath): FieldError[] {
  if (!schema) return []
  if (Array.isArray(value)) {
    const items = itemsOf(schema)?.schema
    return [...ownErrors(value, schema, path), ...(items ? errorsOf(value, (item, i) => listTypeErrors(item, items, path.index(i))) : [])]
  }
  if (!isRecord(value)) return []
  const additional = additionalOf(schema)?.schema
  const { properties = {} } = schema
  return errorsOf(Object.entries(value), ([name, member]) => {
    if (Object.hasOwn(properties, name)) return listTypeErrors(member, properties[name], path.child(name))
    return additional ? listTypeErrors(member, additional, path.key(name)) : []
  })
}

function ownErrors(list: readonly unknown[], schema: Schema, path: FieldPath): FieldError[] {
  if (schema['x-kubernetes-list-type'] === 'set') return duplicateIndexes(list).map((i) => duplicate(path.index(i), list[i]))
  if (schema['x-kubernetes-list-type'] !== 'map') return []
  const nonObject = list.findIndex((item) => item !== null && !isRecord(item))
  if (nonObject >= 0) return [invalid(path.index(nonObject), list[nonObject], 'must be an object for an array of list-type map')]
  const names = schema['x-kubernetes-list-map-keys'] ?? []
  const keys = list.map((item) =>
    Object.fromEntries(names.flatMap((name) => (isRecord(item) && Object.hasOwn(item, name) ? [[name, item[name]]] : []))),
  )
  return duplicateIndexes(keys).map((i) => duplicate(path.index(i), keys[i]))
}

/** Returns the index of the second occurrence of each duplicated value. */
function duplicateIndexes(values: readonly unknown[]): number[] {
  const times = new Map<string, number>()
  return values.flatMap((value, i) => {
    const text = exactJson(value)
    const seen = times.get(text) ?? 0
    times.set(text, seen + 1)
    return seen === 1 ? [i] : []
  })
}
