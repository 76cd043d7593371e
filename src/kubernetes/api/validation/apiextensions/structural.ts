/**
 * Checks that a schema is structural: every field's type is declared outside anyOf, oneOf, allOf and not, which may only constrain values
 * (apiextensions-apiserver's pkg/apiserver/schema/{validation,complete}.go, KEP-1152).
 */

import { getOwn } from '../../../../base/records.js'
import { regexOf } from '../../regex.js'
import { same } from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, forbiddenField, invalid, required } from '../field-path.js'
import { additionalOf, itemsOf, propertiesOf, type Schema, someSchema } from './schema-parts.js'

type Level = 'root' | 'items' | 'field'

const missingType: Readonly<Record<Level, string>> = {
  root: 'must not be empty at the root',
  items: 'must not be empty for specified array items',
  field: 'must not be empty for specified object fields',
}

/** Returns all violations, sorted by text (ValidateStructural). */
export function structuralErrors(schema: Schema, path: FieldPath): FieldError[] {
  const textOf = ({ field, detail }: FieldError): string => `${field}: ${detail}`
  const errors = [...validateInvariants(schema, 'root', path), ...validateCompleteness(schema, schema, path, path)]
  return errors.sort((a, b) => (textOf(a) < textOf(b) ? -1 : textOf(a) > textOf(b) ? 1 : 0))
}

/** Returns the reason why the schema cannot be converted to a structural schema at all, if there is one (NewStructural). */
export function unsupportedFeature(schema: Schema): string | undefined {
  const names = ['id', '$schema', '$ref', 'patternProperties', 'dependencies', 'additionalItems', 'definitions'] as const
  let found: string | undefined
  someSchema(schema, (part) => {
    const name = names.find((name) => name in part && !same(part[name], undefined) && part[name] !== '')
    if (name) found = `OpenAPIV3Schema '${name.replace('$schema', 'schema')}' is not supported`
    else if (itemsOf(part)?.schemas.length) found = "OpenAPIV3Schema 'items' must be a schema, but is an array"
    else if (part['x-kubernetes-preserve-unknown-fields'] === false)
      found = "internal error: 'x-kubernetes-preserve-unknown-fields' must be true or undefined"
    return found !== undefined
  })
  return found
}

export const isStructural = (schema: Schema, path: FieldPath): boolean =>
  unsupportedFeature(schema) === undefined && structuralErrors(schema, path).length === 0

function validateInvariants(schema: Schema, level: Level, path: FieldPath): FieldError[] {
  const items = itemsOf(schema)?.schema
  const additional = additionalOf(schema)
  const errors = schema.type === 'array' && !items ? [required(path.child('items'), 'must be specified')] : []
  if (items) errors.push(...validateInvariants(items, 'items', path.child('items')))
  errors.push(
    ...errorsOf(propertiesOf(schema), ([name, property]) => validateInvariants(property, 'field', path.child('properties').key(name))),
  )
  if (additional && level === 'root') errors.push(forbiddenField(path.child('additionalProperties'), 'must not be used at the root'))
  if (additional?.schema) errors.push(...validateInvariants(additional.schema, 'field', path.child('additionalProperties')))
  return errors.concat(
    validateExtensions(schema, path),
    hasValueRules(schema) ? validateValueRules(schema, ...intOrStringParts(schema), path) : [],
    validateOwnType(schema, level, path),
    validateMetadataFields(schema, level, path),
  )
}

function validateExtensions(schema: Schema, path: FieldPath): FieldError[] {
  if (!schema['x-kubernetes-int-or-string']) return []
  const names = ['x-kubernetes-preserve-unknown-fields', 'x-kubernetes-embedded-resource'] as const
  return names
    .filter((name) => schema[name])
    .map((name) => invalid(path.child(name), true, 'must be false if x-kubernetes-int-or-string is true'))
}

function validateOwnType(schema: Schema, level: Level, path: FieldPath): FieldError[] {
  const { type = '', 'x-kubernetes-embedded-resource': embedded } = schema
  const at = path.child('type')
  const errors: FieldError[] = []
  const message = 'must be object if x-kubernetes-embedded-resource is true'
  if (embedded && type !== 'object') errors.push(type ? invalid(at, type, message) : required(at, message))
  else if (!type && !schema['x-kubernetes-int-or-string'] && !schema['x-kubernetes-preserve-unknown-fields'])
    errors.push(required(at, missingType[level]))
  if (embedded && additionalOf(schema))
    errors.push(forbiddenField(path.child('additionalProperties'), 'must not be used if x-kubernetes-embedded-resource is set'))
  if (level === 'root' && type && type !== 'object') errors.push(invalid(at, type, 'must be object at the root'))
  return errors
}

/** The schemas of apiVersion, kind and metadata must agree with the standard definitions of those fields. */
function validateMetadataFields(schema: Schema, level: Level, path: FieldPath): FieldError[] {
  const embedded = schema['x-kubernetes-embedded-resource'] === true
  if (level !== 'root' && !embedded) return []
  const { properties = {} } = schema
  const at = (name: string): FieldPath => path.child('properties').key(name)
  const errors: FieldError[] = []
  for (const name of ['kind', 'apiVersion'])
    if (properties[name] && properties[name].type !== 'string')
      errors.push(invalid(at(name).child('type'), properties[name].type ?? '', 'must be string'))
  const { metadata } = properties
  if (metadata && metadata.type !== 'object') errors.push(invalid(at('metadata').child('type'), metadata.type ?? '', 'must be object'))
  if (metadata && level === 'root' && restrictsMetadata(metadata))
    errors.push(
      forbiddenField(at('metadata'), 'must not specify anything other than name and generateName, but metadata is implicitly specified'),
    )
  if (embedded && !schema['x-kubernetes-preserve-unknown-fields'] && Object.keys(properties).length === 0)
    errors.push(
      required(
        path.child('properties'),
        'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields',
      ),
    )
  return errors
}

/** Whether the metadata schema specifies more than a type, a default and the properties name and generateName. */
function restrictsMetadata({ type: _type, default: _default, properties = {}, ...rest }: Schema): boolean {
  const names = Object.keys(properties)
  return (
    names.some((name) => name !== 'name' && name !== 'generateName') ||
    Object.values(rest).some((value) => !same(value, undefined) && value !== false && value !== '')
  )
}

const intOrString = [{ type: 'integer' }, { type: 'string' }]

/** Finds the int-or-string pattern, the only anyOf that may declare types. It appears directly or in the first entry of allOf. */
function intOrStringParts({ anyOf, allOf }: Schema): [anyOf: boolean, firstOfAllOf: boolean] {
  const isPattern = (list: Schema[] | undefined): boolean => list?.length === 2 && same(list, intOrString)
  return [isPattern(anyOf), isPattern(allOf?.[0]?.anyOf)]
}

const hasValueRules = ({ anyOf, allOf, oneOf, not, pattern }: Schema): boolean => Boolean(anyOf || allOf || oneOf || not || pattern)

function validateValueRules(schema: Schema, skipAnyOf: boolean, skipFirst: boolean, path: FieldPath): FieldError[] {
  const list = (name: 'anyOf' | 'allOf' | 'oneOf'): FieldError[] =>
    errorsOf(schema[name] ?? [], (part, i) =>
      validateNestedRules(part, name === 'allOf' && i === 0 && skipFirst, path.child(name).index(i)),
    )
  const errors = [...(skipAnyOf ? [] : list('anyOf')), ...list('allOf'), ...list('oneOf')]
  if (schema.not) errors.push(...validateNestedRules(schema.not, false, path.child('not')))
  const pattern = schema.pattern ? regexOf(schema.pattern) : undefined
  if (typeof pattern === 'string')
    errors.push(invalid(path.child('pattern'), schema.pattern, `must be a valid regular expression, but isn't: ${pattern}`))
  return errors
}

/** Fields that are forbidden inside anyOf, oneOf, allOf and not, with the word that the error uses for "unset". */
const forbidden: readonly (readonly [keyof Schema, text: string])[] = [
  ['type', 'empty'],
  ['default', 'undefined'],
  ['title', 'empty'],
  ['description', 'empty'],
  ['nullable', 'false'],
  ['x-kubernetes-preserve-unknown-fields', 'false'],
  ['x-kubernetes-embedded-resource', 'false'],
  ['x-kubernetes-int-or-string', 'false'],
  ['x-kubernetes-list-map-keys', 'empty'],
  ['x-kubernetes-list-type', 'undefined'],
  ['x-kubernetes-map-type', 'undefined'],
  ['x-kubernetes-validations', 'empty'],
]

function validateNestedRules(schema: Schema, skipAnyOf: boolean, path: FieldPath): FieldError[] {
  const items = itemsOf(schema)?.schema
  const additional = additionalOf(schema)
  const errors = validateValueRules(schema, skipAnyOf, false, path)
  if (items) errors.push(...validateNestedRules(items, false, path.child('items')))
  errors.push(
    ...errorsOf(propertiesOf(schema), ([name, property]) => validateNestedRules(property, false, path.child('properties').key(name))),
  )
  if (additional?.allows) errors.push(forbiddenField(path.child('additionalProperties'), 'must be undefined to be structural'))
  for (const [name, what] of forbidden)
    if (isSet(schema[name], what)) errors.push(forbiddenField(path.child(name), `must be ${what} to be structural`))
  if (schema.properties?.['metadata'])
    errors.push(forbiddenField(path.child('properties').key('metadata'), 'must not be specified in a nested context'))
  return errors
}

function isSet(value: unknown, what: string): boolean {
  if (what === 'undefined') return value !== undefined && value !== null
  return Boolean(value) && !same(value, undefined)
}

/** A field that is constrained inside anyOf, oneOf, allOf or not must also be declared outside it. */
function validateCompleteness(part: Schema, whole: Schema, wholePath: FieldPath, partPath: FieldPath): FieldError[] {
  const errors = part.not ? validateNestedCompleteness(part.not, whole, wholePath, partPath.child('not')) : []
  for (const name of ['allOf', 'anyOf', 'oneOf'] as const)
    errors.push(...errorsOf(part[name] ?? [], (one, i) => validateNestedCompleteness(one, whole, wholePath, partPath.child(name).index(i))))
  return errors
}

function validateNestedCompleteness(part: Schema, whole: Schema | undefined, wholePath: FieldPath, partPath: FieldPath): FieldError[] {
  if (!whole) return [required(wholePath, `because it is defined in ${partPath}`)]
  const errors = validateCompleteness(part, whole, wholePath, partPath)
  const items = itemsOf(part)?.schema
  if (items) errors.push(...validateNestedCompleteness(items, itemsOf(whole)?.schema, wholePath.child('items'), partPath.child('items')))
  const propertyErrors = errorsOf(propertiesOf(part), ([name, property]) => {
    const at = (path: FieldPath): FieldPath => path.child('properties').key(name)
    return validateNestedCompleteness(property, getOwn(whole.properties, name), at(wholePath), at(partPath))
  })
  return [...errors, ...propertyErrors]
}
