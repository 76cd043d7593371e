/**
 * Checks that each default in a schema is valid for that schema and has no unknown fields (apiextensions-apiserver's
 * pkg/apiserver/schema/{defaulting,pruning}). CEL rules are not evaluated here.
 */
import { getOwn } from '../../../../base/records.js'
import { errorsOf, type FieldError, type FieldPath, invalid } from '../field-path.js'
import { additionalOf, itemsOf, propertiesOf, type Schema } from './schema-parts.js'
import { validateSchemaValue } from './schema-value.js'

const resourceFields = ['apiVersion', 'kind', 'metadata']

/** Validates the defaults in a resource's root schema (ValidateDefaults). */
export const validateSchemaDefaults = (schema: Schema, path: FieldPath, prunedOnly: boolean): FieldError[] =>
  validateDefaults({ ...schema, 'x-kubernetes-embedded-resource': true }, path, false, prunedOnly)

function validateDefaults(schema: Schema, path: FieldPath, aroundMeta: boolean, prunedOnly: boolean): FieldError[] {
  const isResource = schema['x-kubernetes-embedded-resource'] === true
  const inMeta = aroundMeta && !isResource
  const errors: FieldError[] = []
  const value = schema.default
  if (value !== undefined && value !== null) {
    if (!inMeta && prunedOnly && hasUnknownFields(value, schema, isResource))
      errors.push(invalid(path.child('default'), value, 'must not have unknown fields'))
    errors.push(...validateSchemaValue(value, schema, path.child('default')))
  }
  const items = itemsOf(schema)?.schema
  if (items) errors.push(...validateDefaults(items, path.child('items'), inMeta, prunedOnly))
  const propertyErrors = errorsOf(propertiesOf(schema), ([name, property]) =>
    validateDefaults(property, path.child('properties').key(name), inMeta || (isResource && resourceFields.includes(name)), prunedOnly),
  )
  return [...errors, ...propertyErrors]
}

/** Whether pruning would remove anything from the value. */
function hasUnknownFields(value: unknown, schema: Schema, isResource = false): boolean {
  if (Array.isArray(value)) {
    const items = itemsOf(schema)?.schema
    return items !== undefined && value.some((item) => hasUnknownFields(item, items, items['x-kubernetes-embedded-resource']))
  }
  if (typeof value !== 'object' || value === null) return false
  const additional = additionalOf(schema)
  return Object.entries(value).some(([name, field]) => {
    const property = getOwn(schema.properties, name)
    if (isResource && resourceFields.includes(name)) return false
    if (property) return hasUnknownFields(field, property, property['x-kubernetes-embedded-resource'])
    if (schema['x-kubernetes-preserve-unknown-fields']) return false
    if (additional?.schema) return hasUnknownFields(field, additional.schema, additional.schema['x-kubernetes-embedded-resource'])
    return additional?.allows !== true
  })
}

/** Whether any default has unknown fields, which older Kubernetes versions allowed. */
export function hasUnprunedDefaults(schema: Schema): boolean {
  const own = schema.default
  if (own !== undefined && own !== null && hasUnknownFields(own, schema, schema['x-kubernetes-embedded-resource'])) return true
  const items = itemsOf(schema)?.schema
  return (items !== undefined && hasUnprunedDefaults(items)) || propertiesOf(schema).some(([, property]) => hasUnprunedDefaults(property))
}
