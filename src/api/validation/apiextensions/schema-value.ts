/**
 * Whether a value is as a schema demands, in kube-openapi's words (pkg/validation/validate), and the errors as
 * apiextensions-apiserver tells them (pkg/apiserver/validation). Users: defaults in schemas, custom resources.
 *
 * Names in messages are relative to the value judged: ` in body must be of type ...` for the value itself.
 */
import { getOwn } from '../../../base/records.js'
import { exactJson } from '../../codec/exact-json.js'
import { regexOf } from '../../regex.js'
import { same } from '../checks.js'
import { type FieldError, type FieldPath, field, invalid, notSupported, required, tooLong, tooMany, typeInvalid } from '../field-path.js'
import type { Correlation } from './correlation.js'
import { hasFormat, knownFormat } from './formats.js'
import { additionalOf, itemsOf, propertiesOf, type Schema } from './schema-parts.js'

/** ValidateCustomResource: all that is wrong with the value at `path`. With `correlation` what has not changed is not. */
export const schemaValue = (value: unknown, schema: Schema, path: FieldPath, correlation?: Correlation): FieldError[] =>
  judgeChange(value, schema, { name: '', root: path, correlation }).errors

/** Where a value is, by kube-openapi's name and from where the name counts. */
interface Place {
  readonly name: string
  readonly root: FieldPath
  /** The value and what was there before it; undefined when nothing was. */
  readonly correlation?: Correlation | undefined
}

/** What is wrong, and how much was judged: of several failing alternatives the one judged furthest is told. */
interface Result {
  readonly errors: FieldError[]
  readonly matches: number
}

const pathOf = ({ name, root }: Place): FieldPath => (name === '' || name === '.' ? root : root.child(name.replace(/^\./, '')))
const keyBelow = (place: Place, key: string, name: string): Place => ({ ...place, name, correlation: correlated(place, key) })

/** The fields that say what an object is are always judged. */
const correlated = ({ name, correlation }: Place, key: string): Correlation | undefined =>
  name === '' && (key === 'kind' || key === 'apiVersion') ? undefined : correlation?.key(key)
const says = (place: Place, value: unknown, what: string): FieldError => invalid(pathOf(place), value, `${place.name} in body ${what}`)
/** What has no place of its own is said of the whole; of a whole resource Go prints that as `<nil>`. */
const saysAtRoot = ({ root }: Place, text: string): FieldError => invalid(root.text === '' ? field('<nil>') : root, '', text)

function wrongType(place: Place, type: string, found: string): FieldError {
  return typeInvalid(pathOf(place), found, `${place.name} in body must be of type ${type}: ${JSON.stringify(found)}`)
}

const typesOf = (schema: Schema): readonly string[] => {
  if (schema['x-kubernetes-int-or-string']) return ['integer', 'string']
  return schema.type ? [schema.type] : []
}

/** As judge(), but errors of a value that is as it was do not count. */
function judgeChange(value: unknown, schema: Schema, place: Place): Result {
  const result = judge(value, schema, place)
  return result.errors.length > 0 && place.correlation?.unchanged ? { errors: [], matches: result.matches } : result
}

function judge(value: unknown, schema: Schema, place: Place): Result {
  const common = (schema.enum?.length ?? 0) > 0 ? enumeration(value, schema, place) : []
  if (value === undefined || value === null) {
    const types = typesOf(schema)
    const nullable = types.length === 0 || schema.nullable === true
    return { errors: [...(nullable ? [] : [wrongType(place, types.join(','), 'null')]), ...common], matches: 1 }
  }
  const alternatives = combinations(value, schema, place)
  const format = knownFormat(schema.format, typesOf(schema).length > 1 ? undefined : schema.type)
  const typed = typesOf(schema).length > 0 || format ? ofType(value, schema, format, place) : []
  const errors = [...typed, ...alternatives.errors]
  let matches = 4 + alternatives.matches
  if (typeof value === 'string') {
    errors.push(...text(value, schema, place))
    if (format && !hasFormat(value, format)) errors.push(wrongFormat(value, format, place))
    matches++
  } else if (typeof value === 'number' || typeof value === 'bigint') {
    errors.push(...number(value, schema, place))
    matches += 2
  }
  const nested = contents(value, schema, place)
  if (Array.isArray(value)) errors.push(...nested.errors)
  errors.push(...common)
  if (!Array.isArray(value)) errors.push(...nested.errors)
  return { errors, matches: matches + nested.matches }
}

const wrongFormat = (value: string, format: string, place: Place): FieldError =>
  typeInvalid(pathOf(place), value, `${place.name} in body must be of type ${format}: ${JSON.stringify(value)}`)

function foundType(value: unknown): readonly [type: string, format: string] {
  if (typeof value === 'number' || typeof value === 'bigint') return isInt64(value) ? ['integer', 'int64'] : ['number', 'float64']
  if (Array.isArray(value)) return ['array', '']
  return [typeof value, '']
}

function ofType(value: unknown, schema: Schema, format: string, place: Place): FieldError[] {
  const types = typesOf(schema)
  const [found, foundFormat] = foundType(value)
  const fits = types.includes(found) || (found === 'integer' && types.includes('number'))
  const isTextual = typeof value === 'string' || Array.isArray(value)
  if (!isTextual && format && !fits && foundFormat !== format) return [wrongType(place, format, foundFormat)]
  const numeric = types.includes('number') || types.includes('integer')
  if (!numeric && format && isTextual) return []
  return fits ? [] : [wrongType(place, types.join(','), found)]
}

function enumeration(value: unknown, schema: Schema, place: Place): FieldError[] {
  const allowed = schema.enum ?? []
  // What a definition lists are doubles.
  const known = typeof value === 'bigint' ? Number(value) : value
  if (allowed.some((one) => one !== null && sameJson(one, known))) return []
  const texts = allowed.map((one) => (typeof one === 'string' ? one : exactJson(one)))
  return [notSupported(pathOf(place), value, texts)]
}

/** Equality of JSON values, in which absent and empty differ. */
const sameJson = (a: unknown, b: unknown): boolean => typeof a === typeof b && same({ value: a, is: typeof a }, { value: b, is: typeof b })

function text(value: string, { maxLength, minLength, pattern }: Schema, place: Place): FieldError[] {
  const length = [...value].length
  if (maxLength !== undefined && length > maxLength) return [tooLong(pathOf(place), maxLength)]
  if (minLength !== undefined && length < minLength) return [says(place, value, `should be at least ${minLength} chars long`)]
  if (!pattern) return []
  const expression = regexOf(pattern)
  if (typeof expression === 'string') return [says(place, value, `should match '${pattern}, but pattern is invalid: ${expression}'`)]
  return expression.matcher(value).find() ? [] : [says(place, value, `should match '${pattern}'`)]
}

const isInt64 = (value: number | bigint): boolean => typeof value === 'bigint' || (Number.isInteger(value) && Math.abs(value) < 2 ** 63)
const isInt32 = (value: number | bigint): boolean => Number.isInteger(value) && value >= -(2 ** 31) && value < 2 ** 31

/** What Go says of a number that a schema's type and format cannot hold; `what` is 'Checked', 'Minimum boundary', ... */
function rangeError(value: number | bigint, { type, format: given }: Schema, what: string, place: Place): FieldError[] {
  const format = knownFormat(given, type)
  if (type !== 'integer' || (format === 'int32' ? isInt32(value) : isInt64(value))) return []
  const form = format ? `with format ${format}` : '(default format)'
  return [saysAtRoot(place, `${what} value must be of type integer ${form} in ${place.name}`)]
}

function number(value: number | bigint, schema: Schema, place: Place): FieldError[] {
  const { multipleOf, minimum, maximum, exclusiveMinimum, exclusiveMaximum } = schema
  // Integers are compared as integers: what a bound has behind the point does not count.
  const native = (bound: number): number =>
    isInt64(value) && rangeError(bound, schema, '', place).length === 0 ? Math.trunc(bound) : bound
  const errors = rangeError(value, schema, 'Checked', place)
  if (multipleOf !== undefined) {
    const factor = native(multipleOf)
    errors.push(...rangeError(multipleOf, schema, 'MultipleOf', place))
    if (factor <= 0) errors.push(invalid(pathOf(place), factor, `factor MultipleOf declared for ${place.name} must be positive: ${factor}`))
    else if (!isMultiple(value, factor)) errors.push(says(place, value, `should be a multiple of ${factor}`))
  }
  if (minimum !== undefined) {
    const least = native(minimum)
    errors.push(...rangeError(minimum, schema, 'Minimum boundary', place))
    if (exclusiveMinimum ? value <= least : value < least)
      errors.push(says(place, value, `should be greater than ${exclusiveMinimum ? '' : 'or equal to '}${least}`))
  }
  if (maximum !== undefined) {
    const most = native(maximum)
    errors.push(...rangeError(maximum, schema, 'Maximum boundary', place))
    if (exclusiveMaximum ? value >= most : value > most)
      errors.push(says(place, value, `should be less than ${exclusiveMaximum ? '' : 'or equal to '}${most}`))
  }
  return errors
}

const isMultiple = (value: number | bigint, factor: number): boolean => {
  if (typeof value === 'bigint') return Number.isInteger(factor) ? value % BigInt(factor) === 0n : isMultiple(Number(value), factor)
  const times = factor < 1 ? (1 / factor) * value : value / factor
  return Math.abs(times - Math.round(times)) <= 1e-9 * Math.max(1, Math.abs(times))
}

const nothing: Result = { errors: [], matches: 0 }

function contents(value: unknown, schema: Schema, place: Place): Result {
  if (Array.isArray(value)) return list(value, schema, place)
  return typeof value === 'object' && value !== null ? map(value as Record<string, unknown>, schema, place) : nothing
}

function list(values: readonly unknown[], schema: Schema, place: Place): Result {
  const items = itemsOf(schema)?.schema
  const results = items
    ? values.map((value, i) =>
        judgeChange(value, items, { ...place, name: `${place.name}[${i}]`, correlation: place.correlation?.index(i) }),
      )
    : []
  const errors = results.flatMap((result) => result.errors)
  const { minItems, maxItems } = schema
  if (minItems !== undefined && values.length < minItems) errors.push(says(place, values.length, `should have at least ${minItems} items`))
  if (maxItems !== undefined && values.length > maxItems) errors.push(tooMany(pathOf(place), values.length, maxItems))
  if (schema.uniqueItems && values.some((value, i) => values.findIndex((other) => sameJson(other, value)) < i))
    errors.push(says(place, '', "shouldn't contain duplicates"))
  return { errors, matches: 2 + sumOf(results) }
}

function map(values: Readonly<Record<string, unknown>>, schema: Schema, place: Place): Result {
  const keys = Object.keys(values)
  const { minProperties, maxProperties, properties = {} } = schema
  const errors: FieldError[] = []
  if (minProperties !== undefined && keys.length < minProperties)
    errors.push(says(place, keys.length, `should have at least ${minProperties} properties`))
  if (maxProperties !== undefined && keys.length > maxProperties) errors.push(tooMany(pathOf(place), keys.length, maxProperties))
  const additional = additionalOf(schema)
  const results: Result[] = []
  for (const key of keys.filter((name) => !Object.hasOwn(properties, name)).sort()) {
    if (additional?.schema) results.push(judgeChange(getOwn(values, key), additional.schema, keyBelow(place, key, `${place.name}.${key}`)))
    else if (additional && !additional.allows) errors.push(says({ ...place, name: `${place.name}.${key}` }, '', 'is a forbidden property'))
  }
  for (const [name, property] of propertiesOf(schema))
    if (Object.hasOwn(values, name))
      results.push(judgeChange(getOwn(values, name), property, keyBelow(place, name, place.name === '' ? name : `${place.name}.${name}`)))
  errors.push(...results.flatMap((result) => result.errors))
  for (const name of schema.required ?? [])
    if (!Object.hasOwn(values, name)) errors.push(required(pathOf({ ...place, name: `${place.name}.${name}` })))
  return { errors, matches: 1 + sumOf(results) }
}

const sumOf = (results: readonly Result[]): number => results.reduce((sum, { matches }) => sum + matches, 0)
/** Of alternatives that all fail, the one that was judged furthest. */
const bestOf = (results: readonly Result[]): Result => results.reduce((best, result) => (result.matches > best.matches ? result : best))

/** anyOf, oneOf, allOf and not. */
function combinations(value: unknown, { anyOf = [], oneOf = [], allOf = [], not }: Schema, place: Place): Result {
  const parts: Result[] = []
  const errors: FieldError[] = []
  const name = JSON.stringify(place.name)
  if (anyOf.length > 0) {
    const results = anyOf.map((schema) => judge(value, schema, place))
    const good = results.find((result) => result.errors.length === 0)
    if (!good) errors.push(saysAtRoot(place, `${name} must validate at least one schema (anyOf)`))
    parts.push(good ?? bestOf(results))
  }
  if (oneOf.length > 0) {
    const results = oneOf.map((schema) => judge(value, schema, place))
    const good = results.filter((result) => result.errors.length === 0)
    const found = good.length === 0 ? 'Found none valid' : `Found ${good.length} valid alternatives`
    if (good.length !== 1) errors.push(saysAtRoot(place, `${name} must validate one and only one schema (oneOf). ${found}`))
    if (good.length < 2) parts.push(good[0] ?? bestOf(results))
  }
  if (allOf.length > 0) {
    const results = allOf.map((schema) => judge(value, schema, place))
    parts.push(...results)
    const good = results.filter((result) => result.errors.length === 0).length
    if (good < results.length)
      parts.push({
        errors: [saysAtRoot(place, `${name} must validate all the schemas (allOf)${good === 0 ? '. None validated' : ''}`)],
        matches: 0,
      })
  }
  if (not && judge(value, not, place).errors.length === 0)
    parts.push({ errors: [saysAtRoot(place, `${name} must not validate the schema (not)`)], matches: 0 })
  return { errors: [...errors, ...parts.flatMap((part) => part.errors)], matches: 1 + sumOf(parts) }
}
