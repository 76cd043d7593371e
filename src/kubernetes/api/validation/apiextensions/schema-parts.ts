/**
 * Accessors for the OpenAPI schema fields that have several forms (apiextensions' JSONSchemaPropsOrArray and JSONSchemaPropsOrBool), and a
 * traversal of nested schemas.
 */
import { isRecord } from '../../../../base/records.js'
import type { JSONSchemaProps } from '../../types/apiextensions-v1.js'
import { entriesOf } from '../checks.js'

export type Schema = JSONSchemaProps

const isObject = (value: unknown): value is Schema => isRecord(value)

/** The `items` field: one schema for all items, or one schema per position. */
export interface Items {
  readonly schema?: Schema
  readonly schemas: readonly Schema[]
}

export function itemsOf({ items }: Schema): Items | undefined {
  if (items === undefined || items === null) return undefined
  if (Array.isArray(items)) return { schemas: items.filter(isObject) }
  return isObject(items) ? { schema: items, schemas: [] } : { schemas: [] }
}

/** The `additionalProperties` field: a boolean or a schema. */
export interface Additional {
  readonly allows: boolean
  readonly schema?: Schema
}

export function additionalOf({ additionalProperties: value }: Schema): Additional | undefined {
  if (value === undefined || value === null) return undefined
  return isObject(value) ? { allows: true, schema: value } : { allows: value === true }
}

/** Returns an entry of `dependencies` if it is a schema rather than a list of names. */
export const dependencySchema = (dependency: unknown): Schema | undefined => (isObject(dependency) ? dependency : undefined)

export const propertiesOf = (schema: Schema): [string, Schema][] => entriesOf(schema.properties)

/** Whether the test holds for the schema or any nested schema (SchemaHas). */
export function someSchema(schema: Schema | undefined, test: (schema: Schema) => boolean): boolean {
  if (!schema) return false
  return test(schema) || partsOf(schema).some((part) => someSchema(part, test))
}

export const hasParts = (schema: Schema): boolean => partsOf(schema).length > 0

function partsOf(schema: Schema): (Schema | undefined)[] {
  const items = itemsOf(schema)
  const additionalItems = schema.additionalItems
  const parts = items ? [items.schema, ...items.schemas] : []
  // Most nodes have none of these, and a CRD can have ten thousand nodes.
  const add = (more: readonly (Schema | undefined)[]): void => {
    for (const part of more) parts.push(part)
  }
  if (schema.allOf) add(schema.allOf)
  if (schema.anyOf) add(schema.anyOf)
  if (schema.oneOf) add(schema.oneOf)
  if (schema.not) parts.push(schema.not)
  if (isObject(schema.additionalProperties)) parts.push(schema.additionalProperties)
  if (isObject(additionalItems)) parts.push(additionalItems)
  if (schema.properties) add(Object.values(schema.properties))
  if (schema.patternProperties) add(Object.values(schema.patternProperties))
  if (schema.definitions) add(Object.values(schema.definitions))
  if (schema.dependencies) add(Object.values(schema.dependencies).map(dependencySchema))
  return parts
}
