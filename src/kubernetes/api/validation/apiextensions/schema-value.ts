/**
 * Validates a value against an OpenAPI schema, for custom resources and for the defaults in schemas. Messages are kube-openapi's
 * (pkg/validation/validate), converted to field errors as in apiextensions-apiserver (pkg/apiserver/validation).
 *
 * Names in messages are relative to the validated value, so that of the value itself is empty: ` in body must be of type ...`.
 */

import { pushAll, repeats } from '../../../../base/lists.js'
import { getOwn } from '../../../../base/records.js'
import { exactJson } from '../../codec/exact-json.js'
import { canonicalJson } from '../../meta/equality.js'
import { regexOf } from '../../regex.js'
import { same } from '../checks.js'
import {
  errorsOf,
  type FieldError,
  type FieldPath,
  field,
  invalid,
  notSupported,
  required,
  tooLong,
  tooMany,
  typeInvalid,
} from '../field-path.js'
import type { Correlation } from './correlation.js'
import { hasFormat, knownFormat } from './formats.js'
import { additionalOf, itemsOf, propertiesOf, type Schema } from './schema-parts.js'

/** Returns all errors of the value at `path` (ValidateCustomResource). With `correlation`, errors of unchanged values are dropped. */
export const validateSchemaValue = (value: unknown, schema: Schema, path: FieldPath, correlation?: Correlation): FieldError[] =>
  validateRatcheting(value, schema, { name: '', root: path, correlation }).errors

/** A value's location: its kube-openapi name, and the path that the name is relative to. */
interface Location {
  readonly name: string
  readonly root: FieldPath
  /** Pairs the value with its old value. Undefined if there was none. */
  readonly correlation?: Correlation | undefined
}

/** `matches` counts the checks that ran. If all alternatives fail, the errors of the one with most matches are reported. */
interface Result {
  readonly errors: FieldError[]
  readonly matches: number
}

const pathOf = ({ name, root }: Location): FieldPath => (name === '' || name === '.' ? root : root.child(name.replace(/^\./, '')))
const childLocation = (location: Location, key: string, name: string): Location => ({
  ...location,
  name,
  correlation: correlated(location, key),
})

/** The top-level kind and apiVersion are never ratcheted. */
const correlated = ({ name, correlation }: Location, key: string): Correlation | undefined =>
  name === '' && (key === 'kind' || key === 'apiVersion') ? undefined : correlation?.key(key)
const bodyError = (location: Location, value: unknown, what: string): FieldError =>
  invalid(pathOf(location), value, `${location.name} in body ${what}`)
/** Reports an error that has no path of its own at the root, which Go prints as `<nil>` for a whole resource. */
const rootError = ({ root }: Location, text: string): FieldError => invalid(root.text === '' ? field('<nil>') : root, '', text)

function wrongType(location: Location, type: string, found: string): FieldError {
  return typeInvalid(pathOf(location), found, `${location.name} in body must be of type ${type}: ${JSON.stringify(found)}`)
}

const typesOf = (schema: Schema): readonly string[] => {
  if (schema['x-kubernetes-int-or-string']) return ['integer', 'string']
  return schema.type ? [schema.type] : []
}

/** Validates a value, but drops the errors if it is unchanged. */
function validateRatcheting(value: unknown, schema: Schema, location: Location): Result {
  const result = validateValue(value, schema, location)
  return result.errors.length > 0 && location.correlation?.unchanged ? { errors: [], matches: result.matches } : result
}

function validateValue(value: unknown, schema: Schema, location: Location): Result {
  const common = (schema.enum?.length ?? 0) > 0 ? validateEnumeration(value, schema, location) : []
  if (value === undefined || value === null) {
    const types = typesOf(schema)
    const nullable = types.length === 0 || schema.nullable === true
    return { errors: [...(nullable ? [] : [wrongType(location, types.join(','), 'null')]), ...common], matches: 1 }
  }
  const alternatives = validateCombinators(value, schema, location)
  const format = knownFormat(schema.format, typesOf(schema).length > 1 ? undefined : schema.type)
  const typed = typesOf(schema).length > 0 || format ? validateOfType(value, schema, format, location) : []
  const errors = [...typed, ...alternatives.errors]
  let matches = 4 + alternatives.matches
  if (typeof value === 'string') {
    errors.push(...validateString(value, schema, location))
    if (format && !hasFormat(value, format)) errors.push(wrongFormat(value, format, location))
    matches++
  } else if (typeof value === 'number' || typeof value === 'bigint') {
    errors.push(...validateNumber(value, schema, location))
    matches += 2
  }
  const nested = validateChildren(value, schema, location)
  if (Array.isArray(value)) errors.push(...nested.errors)
  errors.push(...common)
  if (!Array.isArray(value)) errors.push(...nested.errors)
  return { errors, matches: matches + nested.matches }
}

const wrongFormat = (value: string, format: string, location: Location): FieldError =>
  typeInvalid(pathOf(location), value, `${location.name} in body must be of type ${format}: ${JSON.stringify(value)}`)

function foundType(value: unknown): readonly [type: string, format: string] {
  if (typeof value === 'number' || typeof value === 'bigint') return isInt64(value) ? ['integer', 'int64'] : ['number', 'float64']
  if (Array.isArray(value)) return ['array', '']
  return [typeof value, '']
}

function validateOfType(value: unknown, schema: Schema, format: string, location: Location): FieldError[] {
  const types = typesOf(schema)
  const [found, foundFormat] = foundType(value)
  const fits = types.includes(found) || (found === 'integer' && types.includes('number'))
  const isTextual = typeof value === 'string' || Array.isArray(value)
  if (!isTextual && format && !fits && foundFormat !== format) return [wrongType(location, format, foundFormat)]
  const numeric = types.includes('number') || types.includes('integer')
  if (!numeric && format && isTextual) return []
  return fits ? [] : [wrongType(location, types.join(','), found)]
}

function validateEnumeration(value: unknown, schema: Schema, location: Location): FieldError[] {
  const allowed = schema.enum ?? []
  // A schema's enum numbers are doubles.
  const known = typeof value === 'bigint' ? Number(value) : value
  const isScalar = typeof known !== 'object'
  if (isScalar ? scalarsOf(allowed).has(known) : allowed.some((item) => item !== null && sameJson(item, known))) return []
  const texts = allowed.map((item) => (typeof item === 'string' ? item : exactJson(item)))
  return [notSupported(pathOf(location), value, texts)]
}

const enumSets = new WeakMap<readonly unknown[], ReadonlySet<unknown>>()

function scalarsOf(allowed: readonly unknown[]): ReadonlySet<unknown> {
  const scalars = enumSets.get(allowed) ?? new Set(allowed)
  enumSets.set(allowed, scalars)
  return scalars
}

/** Compares JSON values, which must have the same type. */
const sameJson = (a: unknown, b: unknown): boolean => typeof a === typeof b && same({ value: a, is: typeof a }, { value: b, is: typeof b })

function validateString(value: string, { maxLength, minLength, pattern }: Schema, location: Location): FieldError[] {
  const length = [...value].length
  if (maxLength !== undefined && length > maxLength) return [tooLong(pathOf(location), maxLength)]
  if (minLength !== undefined && length < minLength) return [bodyError(location, value, `should be at least ${minLength} chars long`)]
  if (!pattern) return []
  const expression = regexOf(pattern)
  if (typeof expression === 'string')
    return [bodyError(location, value, `should match '${pattern}, but pattern is invalid: ${expression}'`)]
  return expression.matcher(value).find() ? [] : [bodyError(location, value, `should match '${pattern}'`)]
}

const isInt64 = (value: number | bigint): boolean => typeof value === 'bigint' || (Number.isInteger(value) && Math.abs(value) < 2 ** 63)
const isInt32 = (value: number | bigint): boolean => Number.isInteger(value) && value >= -(2 ** 31) && value < 2 ** 31

/**
 * Reports a number that does not fit the schema's integer type and format. `what` starts the message: 'Checked', 'Minimum boundary' and so
 * on.
 */
function rangeError(value: number | bigint, { type, format: given }: Schema, what: string, location: Location): FieldError[] {
  const format = knownFormat(given, type)
  if (type !== 'integer' || (format === 'int32' ? isInt32(value) : isInt64(value))) return []
  const form = format ? `with format ${format}` : '(default format)'
  return [rootError(location, `${what} value must be of type integer ${form} in ${location.name}`)]
}

function validateNumber(value: number | bigint, schema: Schema, location: Location): FieldError[] {
  const { multipleOf, minimum, maximum, exclusiveMinimum, exclusiveMaximum } = schema
  // An integer value is compared with the truncated bound.
  const native = (bound: number): number =>
    isInt64(value) && rangeError(bound, schema, '', location).length === 0 ? Math.trunc(bound) : bound
  const errors = rangeError(value, schema, 'Checked', location)
  if (multipleOf !== undefined) {
    const factor = native(multipleOf)
    errors.push(...rangeError(multipleOf, schema, 'MultipleOf', location))
    if (factor <= 0)
      errors.push(invalid(pathOf(location), factor, `factor MultipleOf declared for ${location.name} must be positive: ${factor}`))
    else if (!isMultiple(value, factor)) errors.push(bodyError(location, value, `should be a multiple of ${factor}`))
  }
  if (minimum !== undefined) {
    const least = native(minimum)
    errors.push(...rangeError(minimum, schema, 'Minimum boundary', location))
    if (exclusiveMinimum ? value <= least : value < least)
      errors.push(bodyError(location, value, `should be greater than ${exclusiveMinimum ? '' : 'or equal to '}${least}`))
  }
  if (maximum !== undefined) {
    const most = native(maximum)
    errors.push(...rangeError(maximum, schema, 'Maximum boundary', location))
    if (exclusiveMaximum ? value >= most : value > most)
      errors.push(bodyError(location, value, `should be less than ${exclusiveMaximum ? '' : 'or equal to '}${most}`))
  }
  return errors
}

const isMultiple = (value: number | bigint, factor: number): boolean => {
  if (typeof value === 'bigint') return Number.isInteger(factor) ? value % BigInt(factor) === 0n : isMultiple(Number(value), factor)
  const times = factor < 1 ? (1 / factor) * value : value / factor
  return Math.abs(times - Math.round(times)) <= 1e-9 * Math.max(1, Math.abs(times))
}

const emptyResult: Result = { errors: [], matches: 0 }

function validateChildren(value: unknown, schema: Schema, location: Location): Result {
  if (Array.isArray(value)) return validateArray(value, schema, location)
  return typeof value === 'object' && value !== null ? validateObject(value as Record<string, unknown>, schema, location) : emptyResult
}

function validateArray(values: readonly unknown[], schema: Schema, location: Location): Result {
  const items = itemsOf(schema)?.schema
  const { errors, matches } = validateAll(items ? values : [], (value, i) =>
    validateRatcheting(value, items ?? {}, { ...location, name: `${location.name}[${i}]`, correlation: location.correlation?.index(i) }),
  )
  const { minItems, maxItems } = schema
  if (minItems !== undefined && values.length < minItems)
    errors.push(bodyError(location, values.length, `should have at least ${minItems} items`))
  if (maxItems !== undefined && values.length > maxItems) errors.push(tooMany(pathOf(location), values.length, maxItems))
  if (schema.uniqueItems && repeats(values.map(canonicalJson)).includes(true))
    errors.push(bodyError(location, '', "shouldn't contain duplicates"))
  return { errors, matches: 2 + matches }
}

function validateObject(values: Readonly<Record<string, unknown>>, schema: Schema, location: Location): Result {
  const keys = Object.keys(values)
  const { minProperties, maxProperties, properties = {} } = schema
  const errors: FieldError[] = []
  if (minProperties !== undefined && keys.length < minProperties)
    errors.push(bodyError(location, keys.length, `should have at least ${minProperties} properties`))
  if (maxProperties !== undefined && keys.length > maxProperties) errors.push(tooMany(pathOf(location), keys.length, maxProperties))
  const additional = additionalOf(schema)
  const others = keys.filter((name) => !Object.hasOwn(properties, name)).sort()
  const ofOthers = validateAll(others, (key) => {
    const name = `${location.name}.${key}`
    if (additional?.schema) return validateRatcheting(getOwn(values, key), additional.schema, childLocation(location, key, name))
    return { errors: additional && !additional.allows ? [bodyError({ ...location, name }, '', 'is a forbidden property')] : [], matches: 0 }
  })
  const results = [ofOthers]
  for (const [name, property] of propertiesOf(schema))
    if (Object.hasOwn(values, name))
      results.push(
        validateRatcheting(
          getOwn(values, name),
          property,
          childLocation(location, name, location.name === '' ? name : `${location.name}.${name}`),
        ),
      )
  errors.push(...errorsOf(results, (result) => result.errors))
  const missing = (schema.required ?? []).filter((name) => !Object.hasOwn(values, name))
  errors.push(...errorsOf(missing, (name) => [required(pathOf({ ...location, name: `${location.name}.${name}` }))]))
  return { errors, matches: 1 + sumOf(results) }
}

function validateAll<T>(items: readonly T[], validate: (item: T, i: number) => Result): Result {
  let matches = 0
  const errors = errorsOf(items, (item, i) => {
    const result = validate(item, i)
    matches += result.matches
    return result.errors
  })
  return { errors, matches }
}

const sumOf = (results: readonly Result[]): number => results.reduce((sum, { matches }) => sum + matches, 0)
/** Picks the failed alternative with the most matches. */
const bestOf = (results: readonly Result[]): Result => results.reduce((best, result) => (result.matches > best.matches ? result : best))

/** Validates anyOf, oneOf, allOf and not. */
function validateCombinators(value: unknown, { anyOf = [], oneOf = [], allOf = [], not }: Schema, location: Location): Result {
  const parts: Result[] = []
  const errors: FieldError[] = []
  const name = JSON.stringify(location.name)
  if (anyOf.length > 0) {
    const results = anyOf.map((schema) => validateValue(value, schema, location))
    const good = results.find((result) => result.errors.length === 0)
    if (!good) errors.push(rootError(location, `${name} must validate at least one schema (anyOf)`))
    parts.push(good ?? bestOf(results))
  }
  if (oneOf.length > 0) {
    const results = oneOf.map((schema) => validateValue(value, schema, location))
    const good = results.filter((result) => result.errors.length === 0)
    const found = good.length === 0 ? 'Found none valid' : `Found ${good.length} valid alternatives`
    if (good.length !== 1) errors.push(rootError(location, `${name} must validate one and only one schema (oneOf). ${found}`))
    if (good.length < 2) parts.push(good[0] ?? bestOf(results))
  }
  if (allOf.length > 0) {
    const results = allOf.map((schema) => validateValue(value, schema, location))
    pushAll(parts, results)
    const good = results.filter((result) => result.errors.length === 0).length
    if (good < results.length)
      parts.push({
        errors: [rootError(location, `${name} must validate all the schemas (allOf)${good === 0 ? '. None validated' : ''}`)],
        matches: 0,
      })
  }
  if (not && validateValue(value, not, location).errors.length === 0)
    parts.push({ errors: [rootError(location, `${name} must not validate the schema (not)`)], matches: 0 })
  return { errors: [...errors, ...errorsOf(parts, (part) => part.errors)], matches: 1 + sumOf(parts) }
}
