/**
 * Validates a CRD's OpenAPI schema (ValidateCustomResourceDefinitionOpenAPISchema in apiextensions' validation.go). CEL rules are only
 * checked for presence here. src/kubernetes/api/cel/definition-rules.ts compiles them.
 */
import { repeats } from '../../../../base/lists.js'
import { getOwn } from '../../../../base/records.js'
import { each } from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, forbiddenField, invalid, notSupported, required } from '../field-path.js'
import { findField } from './field-json-path.js'
import { additionalOf, dependencySchema, hasParts, itemsOf, propertiesOf, type Schema } from './schema-parts.js'

export const schemaTypes = ['array', 'boolean', 'integer', 'number', 'object', 'string']
const listTypes = ['atomic', 'set', 'map']
const ruleReasons = ['FieldValueDuplicate', 'FieldValueForbidden', 'FieldValueInvalid', 'FieldValueRequired']

/** The rules to enforce. An update enforces only those that the old schema satisfied. */
export interface SchemaValidationOptions {
  readonly validTypes: boolean
  readonly atomicSets: boolean
  readonly goodMapKeys: boolean
}

/** A schema's position in the resource. */
interface Position {
  readonly root: boolean
  readonly inMeta: boolean
  /** If set, defaults are forbidden here, and this text ends the error message. */
  readonly noDefaults?: string
}

export const validateOpenApiSchema = (schema: Schema, path: FieldPath, options: SchemaValidationOptions): FieldError[] =>
  validateSchemaNode(schema, path, { root: true, inMeta: false }, options)

function validateSchemaNode(schema: Schema, path: FieldPath, position: Position, options: SchemaValidationOptions): FieldError[] {
  const errors = validateUnsupported(schema, path, position, options)
  const quadratic = 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic'
  if (schema.uniqueItems) errors.push(forbiddenField(path.child('uniqueItems'), quadratic))
  const nested = hasParts(schema) ? validateParts(schema, path, position, options) : []
  return errors.concat(nested, validateExtensions(schema, path, options), validateRules(schema, path))
}

/** Rejects the JSON Schema features that CRDs do not support (specStandardValidatorV3). */
function validateUnsupported(
  schema: Schema,
  path: FieldPath,
  { inMeta, noDefaults }: Position,
  { validTypes }: SchemaValidationOptions,
): FieldError[] {
  const { type } = schema
  const errors: FieldError[] = []
  const forbid = (name: string, message = `${name} is not supported`): void => {
    errors.push(forbiddenField(path.child(name), message))
  }
  if (validTypes && type && !schemaTypes.includes(type)) errors.push(notSupported(path.child('type'), type, schemaTypes))
  if (schema.default !== undefined && schema.default !== null && noDefaults !== undefined)
    forbid('default', `must not be set ${noDefaults}`)
  if (schema.id) forbid('id')
  if (schema.additionalItems !== undefined) forbid('additionalItems')
  if (Object.keys(schema.patternProperties ?? {}).length > 0) forbid('patternProperties')
  if (Object.keys(schema.definitions ?? {}).length > 0) forbid('definitions')
  if (schema.dependencies !== undefined) forbid('dependencies')
  if (schema.$ref !== undefined) forbid('$ref')
  if (type === 'null') forbid('type', 'type cannot be set to null, use nullable as an alternative')
  if (itemsOf(schema)?.schemas.length) forbid('items', 'items must be a schema object and not an array')
  if (inMeta && schema['x-kubernetes-embedded-resource'])
    forbid('x-kubernetes-embedded-resource', 'must not be used inside of resource meta')
  return errors
}

const metaFields = ['metadata', 'kind', 'apiVersion']

function validateParts(schema: Schema, path: FieldPath, position: Position, options: SchemaValidationOptions): FieldError[] {
  const errors: FieldError[] = []
  const inner = { ...position, root: false }
  const check = (part: Schema | undefined, at: FieldPath, where: Position = inner): FieldError[] =>
    part ? validateSchemaNode(part, at, where, options) : []
  const checkList = (parts: readonly Schema[] | undefined, name: string): FieldError[] =>
    each(parts, path.child(name), (part, at) => check(part, at))
  const checkProperty = ([name, property]: [string, Schema]): FieldError[] => {
    const isMeta = (position.root || schema['x-kubernetes-embedded-resource']) && metaFields.includes(name)
    const where = isMeta ? { ...inner, inMeta: true, ...(position.root ? { noDefaults: `in top-level ${name}` } : {}) } : inner
    return check(property, path.child('properties').key(name), where)
  }
  const additional = additionalOf(schema)
  const at = path.child('additionalProperties')
  if (additional && propertiesOf(schema).length > 0 && (!additional.allows || additional.schema))
    errors.push(forbiddenField(at, 'additionalProperties and properties are mutual exclusive'))
  const items = itemsOf(schema)
  errors.push(
    ...check(
      additional?.schema,
      at,
      position.inMeta ? { ...inner, noDefaults: 'inside additionalProperties applying to object metadata' } : inner,
    ),
    ...errorsOf(propertiesOf(schema), checkProperty),
    ...check(schema.not, path.child('not')),
    ...(['allOf', 'oneOf', 'anyOf'] as const).flatMap((name) => checkList(schema[name], name)),
    ...errorsOf(Object.entries(schema.definitions ?? {}), ([name, part]) => check(part, path.child('definitions').key(name))),
    ...check(items?.schema, path.child('items')),
    ...checkList(items?.schemas, 'items'),
    ...errorsOf(Object.entries(schema.dependencies ?? {}), ([name, part]) =>
      check(dependencySchema(part), path.child('dependencies').key(name)),
    ),
  )
  return errors
}

/** Validates the x-kubernetes extensions that control how lists and maps are merged. */
function validateExtensions(schema: Schema, path: FieldPath, options: SchemaValidationOptions): FieldError[] {
  const { type = '', 'x-kubernetes-map-type': mapType, 'x-kubernetes-list-type': listType } = schema
  const errors: FieldError[] = []
  const unknown = schema['x-kubernetes-preserve-unknown-fields']
  if (unknown === false) errors.push(invalid(path.child('x-kubernetes-preserve-unknown-fields'), false, 'must be true or undefined'))
  const typed = (wanted: string, name: string): void => {
    const message = `must be ${wanted} if ${name} is specified`
    errors.push(type ? invalid(path.child('type'), type, message) : required(path.child('type'), message))
  }
  if (mapType !== undefined && type !== 'object') typed('object', 'x-kubernetes-map-type')
  if (mapType !== undefined && mapType !== 'atomic' && mapType !== 'granular')
    errors.push(notSupported(path.child('x-kubernetes-map-type'), mapType, ['atomic', 'granular']))
  if (listType !== undefined && type !== 'array') typed('array', 'x-kubernetes-list-type')
  else if (options.atomicSets && listType === 'set') errors.push(...validateSetItems(schema, path))
  if (listType !== undefined && !listTypes.includes(listType))
    errors.push(notSupported(path.child('x-kubernetes-list-type'), listType, listTypes))
  return [...errors, ...validateMapKeys(schema, path), ...(options.goodMapKeys ? validateKeyRules(schema, path) : [])]
}

/** The items of a set must be atomic. */
export function validateSetItems(schema: Schema, path: FieldPath): FieldError[] {
  const items = itemsOf(schema)?.schema
  const message = 'must be atomic as item of a list with x-kubernetes-list-type=set'
  const { 'x-kubernetes-list-type': listType, 'x-kubernetes-map-type': mapType } = items ?? {}
  if (items?.type === 'array' && listType !== undefined && listType !== 'atomic')
    return [invalid(path.child('items', 'x-kubernetes-list-type'), listType, message)]
  if (items?.type === 'object' && mapType !== 'atomic')
    return [invalid(path.child('items', 'x-kubernetes-map-type'), listType ?? null, message)]
  return []
}

/** A list of type map needs keys, which must be scalar properties of its items. */
function validateMapKeys(schema: Schema, path: FieldPath): FieldError[] {
  const { 'x-kubernetes-list-type': listType, 'x-kubernetes-list-map-keys': keys = [] } = schema
  const typePath = path.child('x-kubernetes-list-type')
  const keysPath = path.child('x-kubernetes-list-map-keys')
  const itemsPath = path.child('items')
  const errors: FieldError[] = []
  const message = 'must be map if x-kubernetes-list-map-keys is non-empty'
  if (keys.length > 0 && listType === undefined) errors.push(required(typePath, message))
  else if (keys.length > 0 && listType !== 'map') errors.push(invalid(typePath, listType, message))
  if (listType !== 'map') return errors
  const items = itemsOf(schema)
  if (keys.length === 0) errors.push(required(keysPath, 'must not be empty if x-kubernetes-list-type is map'))
  if (!items) return [...errors, required(itemsPath, 'must have a schema if x-kubernetes-list-type is map')]
  if (!items.schema)
    return [
      ...errors,
      invalid(itemsPath, { Schema: null, JSONSchemas: items.schemas }, 'must only have a single schema if x-kubernetes-list-type is map'),
    ]
  if (items.schema.type !== 'object')
    return [
      ...errors,
      invalid(itemsPath.child('type'), items.schema.type ?? '', "must be object if parent array's x-kubernetes-list-type is map"),
    ]
  const { properties, type } = items.schema
  const isRepeat = repeats(keys)
  const keyErrors = errorsOf(keys, (key, i) => {
    const property = getOwn(properties, key)
    const scalar = "must be a scalar type if parent array's x-kubernetes-list-type is map"
    const found: FieldError[] = []
    if (!property) found.push(invalid(keysPath, keys, 'entries must all be names of item properties'))
    else if (property.type === 'array' || property.type === 'object')
      found.push(invalid(itemsPath.child('properties').key(key).child('type'), type, scalar))
    if (isRepeat[i]) found.push(invalid(keysPath, keys, 'must not contain duplicate entries'))
    return found
  })
  return [...errors, ...keyErrors]
}

/** Map keys must be required or defaulted, and neither keys nor items may be nullable (validateMapListKeysMapSet). */
export function validateKeyRules(schema: Schema, path: FieldPath): FieldError[] {
  const items = itemsOf(schema)?.schema
  const listType = schema['x-kubernetes-list-type']
  if (!items || (listType !== 'set' && listType !== 'map')) return []
  const errors: FieldError[] = []
  if (items.nullable)
    errors.push(forbiddenField(path.child('items', 'nullable'), `cannot be nullable when x-kubernetes-list-type is ${listType}`))
  if (listType === 'set') return errors
  const requiredKeys = new Set(items.required)
  for (const key of schema['x-kubernetes-list-map-keys'] ?? []) {
    const property = getOwn(items.properties, key)
    const at = path.child('items', 'properties').key(key)
    const isKey = 'this property is in x-kubernetes-list-map-keys, so it'
    if (!property) continue
    const hasDefault = property.default !== undefined && property.default !== null
    if (!requiredKeys.has(key) && !hasDefault)
      errors.push(required(at.child('default'), `${isKey} must have a default or be a required property`))
    if (property.nullable) errors.push(forbiddenField(at.child('nullable'), `${isKey} cannot be nullable`))
  }
  return errors
}

const hasNewlines = (text: string): boolean => /[\n\r]/.test(text)

function validateRules(schema: Schema, path: FieldPath): FieldError[] {
  return errorsOf(schema['x-kubernetes-validations'] ?? [], (rule, i) => {
    const at = path.child('x-kubernetes-validations').index(i)
    const { message = '', messageExpression = '', reason, fieldPath = '' } = rule
    const expression = (rule.rule ?? '').trim()
    const text = message.trim()
    const errors: FieldError[] = []
    if (!expression) errors.push(required(at.child('rule'), 'rule is not specified'))
    else if (message && !text) errors.push(invalid(at.child('message'), message, 'must be non-empty if specified'))
    else if (hasNewlines(text)) errors.push(invalid(at.child('message'), message, 'must not contain line breaks'))
    else if (hasNewlines(expression) && !text)
      errors.push(required(at.child('message'), 'message must be specified if rule contains line breaks'))
    if (messageExpression && !messageExpression.trim())
      errors.push(required(at.child('messageExpression'), 'messageExpression must be non-empty if specified'))
    if (reason !== undefined && !ruleReasons.includes(reason)) errors.push(notSupported(at.child('reason'), reason, ruleReasons))
    const pathAt = at.child('fieldPath')
    if (fieldPath && !fieldPath.trim()) errors.push(invalid(pathAt, fieldPath, 'must be non-empty if specified'))
    if (hasNewlines(fieldPath)) errors.push(invalid(pathAt, fieldPath, 'must not contain line breaks'))
    if (fieldPath && typeof findField(fieldPath, schema, true) === 'string') errors.push(invalid(pathAt, fieldPath, 'must be a valid path'))
    return errors
  })
}
