/**
 * Prunes unknown fields and disallowed nulls from a custom resource, in place (apiextensions-apiserver's
 * pkg/apiserver/schema/{pruning,defaulting/prunenulls.go}).
 */
import { isRecord } from '../../../base/records.js'
import { additionalOf, itemsOf, type Schema } from '../validation/apiextensions/schema-parts.js'

type Fields = Record<string, unknown>

/** The fields that every resource has, whatever its schema declares. */
const resourceFields: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata'])

/** Returns the schema of a declared property. Does not fall back to `additionalProperties`. */
export const propertyOf = ({ properties }: Schema, name: string): Schema | undefined =>
  properties && Object.hasOwn(properties, name) ? properties[name] : undefined

/** Removes a resource's unknown fields and returns their sorted paths, such as `spec.a` and `spec.list[0].b`. */
export function pruneUnknown(resource: Fields, schema: Schema): string[] {
  const unknown: string[] = []
  prune(resource, { ...schema, 'x-kubernetes-embedded-resource': true }, '', unknown)
  return unknown.sort()
}

const childPath = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`)

function prune(value: unknown, schema: Schema | undefined, path: string, unknown: string[]): void {
  if (Array.isArray(value)) {
    const items = schema && itemsOf(schema)?.schema
    // x-kubernetes-preserve-unknown-fields on a list also applies to its items.
    if (schema?.['x-kubernetes-preserve-unknown-fields'] && !items) return
    const inner = schema?.['x-kubernetes-preserve-unknown-fields'] && items ? preservingUnknown(items) : items
    for (const [i, item] of value.entries()) prune(item, inner, `${path}[${i}]`, unknown)
    return
  }
  if (!isRecord(value)) return
  const additional = schema && additionalOf(schema)
  for (const [name, member] of Object.entries(value)) {
    if (schema?.['x-kubernetes-embedded-resource'] && resourceFields.has(name)) continue
    const property = schema && propertyOf(schema, name)
    if (property) prune(member, property, childPath(path, name), unknown)
    else if (additional) prune(member, additional.schema, childPath(path, name), unknown)
    else if (!schema?.['x-kubernetes-preserve-unknown-fields']) {
      if (path !== '' || !resourceFields.has(name)) unknown.push(childPath(path, name))
      delete value[name]
    }
  }
}

const preservingUnknown = (schema: Schema): Schema => ({ ...schema, 'x-kubernetes-preserve-unknown-fields': true })

/** Removes nulls from fields that are not nullable and have no default. Defaulting replaces the others. */
export function pruneNulls(value: unknown, schema: Schema | undefined): void {
  if (Array.isArray(value)) {
    const items = schema && itemsOf(schema)?.schema
    for (const item of value) pruneNulls(item, items)
    return
  }
  if (!isRecord(value)) return
  for (const [name, member] of Object.entries(value)) {
    const property = schema && (propertyOf(schema, name) ?? additionalOf(schema)?.schema)
    if (member === null && property && !property.nullable && (property.default === undefined || property.default === null))
      delete value[name]
    else pruneNulls(member, property)
  }
}
