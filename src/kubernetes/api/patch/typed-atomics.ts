/** Finds the atomic values in a configuration, for callers that allow merging but not replacing a whole value. */
import type { TypeSchema } from '../schema/types.js'
import { asFields, asList, namedField, shapeOf } from './typed-value.js'

/** Returns the paths of the atomic lists, maps and structs in `value`. */
export function atomicPaths(type: TypeSchema, value: unknown, path = ''): string[] {
  const fields = asFields(value)
  const items = asList(value)
  const here = (fields || items) && shapeOf(type, value) === 'atomic' ? [path] : []
  const inside = Object.entries(fields ?? {}).flatMap(([name, child]) => {
    const field = namedField(type, name)
    return field ? atomicPaths(field.type, child, `${path}.${name}`) : []
  })
  const ofItems = type.type === 'list' ? (items ?? []).flatMap((item, i) => atomicPaths(type.items, item, `${path}[${i}]`)) : []
  return [...here, ...inside, ...ofItems]
}
