/**
 * Converts custom resource schemas to CEL types, with the maximum size that each value can have in a request (apiserver's
 * pkg/cel/common/schemas.go). Rules cannot refer to fields that get no type here.
 */

import { additionalOf, itemsOf, propertiesOf, type Schema } from '../validation/apiextensions/schema-parts.js'
import type { Struct } from './environment.js'
import { escapeName, isReserved } from './escaping.js'
import { boundsNames } from './releases.js'
import {
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  intType,
  listOf,
  mapOf,
  stringType,
  structType,
  type Type,
  timestampType,
} from './types.js'

const requestSizeMax = 3 * 1024 * 1024
const nameLengthMax = 253

export interface Declaration {
  readonly kind: 'simple' | 'list' | 'map' | 'object'
  /** The CEL type, if `kind` is 'simple'. */
  readonly type: Type
  /** The maximum string length or number of elements or entries. 0 for types without a size. */
  readonly sizeMax: number
  /** The size in bytes of the shortest JSON encoding of a value. */
  readonly bytesMin: number
  /** The type of a list's elements or a map's values. */
  readonly element?: Declaration
  /** An object's fields, by escaped name. */
  readonly fields?: ReadonlyMap<string, Declaration>
}

/** Adds `kind`, `apiVersion`, `metadata.name` and `metadata.generateName`, which every resource has even if its schema omits them. */
export function withTypeAndMeta(schema: Schema): Schema {
  const text: Schema = { type: 'string' }
  const { kind, apiVersion, metadata: given } = schema.properties ?? {}
  const bounded = (name: string, most: number): Schema =>
    boundsNames() ? { ...text, maxLength: Math.min(most, Number(given?.properties?.[name]?.maxLength ?? most)) } : text
  const properties = { name: bounded('name', nameLengthMax), generateName: bounded('generateName', nameLengthMax - 1) }
  const metadata: Schema = { type: 'object', properties }
  const isComplete = [kind, apiVersion, given?.properties?.['name'], given?.properties?.['generateName']].every(
    (one) => one?.type === 'string',
  )
  return isComplete ? schema : { ...schema, properties: { ...schema.properties, kind: text, apiVersion: text, metadata } }
}

const simple = (type: Type, bytesMin: number, sizeMax = 0): Declaration => ({ kind: 'simple', type, sizeMax, bytesMin })
const stringSizeMax = requestSizeMax - 2

/** Returns the declaration for a schema, or undefined if its values are not accessible from CEL. */
export function declare(given: Schema, isResource: boolean): Declaration | undefined {
  if (given['x-kubernetes-int-or-string'])
    return simple(dynType, 1, given.maxLength === undefined ? stringSizeMax : 4 * Math.max(0, Number(given.maxLength)))
  const schema = isResource ? withTypeAndMeta(given) : given
  switch (schema.type) {
    case 'array':
      return declareList(schema)
    case 'object':
      return declareObject(schema)
    case 'string':
      return declareString(schema)
    case 'boolean':
      return simple(boolType, 4)
    case 'number':
      return simple(doubleType, 1)
    case 'integer':
      return simple(intType, 1)
    default:
      return undefined
  }
}

const inner = (schema: Schema): Declaration | undefined => declare(schema, schema['x-kubernetes-embedded-resource'] === true)

function declareList(schema: Schema): Declaration | undefined {
  const items = itemsOf(schema)?.schema
  const element = items && inner(items)
  if (!element) return undefined
  const sizeMax = Number(schema.maxItems ?? Math.floor((requestSizeMax - 2) / (element.bytesMin + 1)))
  return { kind: 'list', type: dynType, sizeMax: Math.max(0, sizeMax), bytesMin: 2, element }
}

function declareObject(schema: Schema): Declaration | undefined {
  const additional = additionalOf(schema)?.schema
  if (additional) {
    const element = inner(additional)
    if (!element) return undefined
    const sizeMax = Number(schema.maxProperties ?? Math.floor((requestSizeMax - 2) / (element.bytesMin + 6)))
    return { kind: 'map', type: dynType, sizeMax: Math.max(0, sizeMax), bytesMin: 2, element }
  }
  const fields = new Map<string, Declaration>()
  let bytesMin = 2
  for (const [name, property] of propertiesOf(schema)) {
    const field = inner(property)
    if (!field) continue
    const escaped = escapeName(name)
    if (escaped !== undefined) fields.set(escaped, field)
    const isRequired = schema.required?.includes(name) && (property.default === undefined || property.default === null)
    if (isRequired) bytesMin += new TextEncoder().encode(name).length + field.bytesMin + 4
  }
  return { kind: 'object', type: dynType, sizeMax: 0, bytesMin, fields }
}

function declareString({ format, maxLength, enum: values }: Schema): Declaration {
  const given = maxLength === undefined ? undefined : Math.max(0, Number(maxLength))
  switch (format) {
    case 'byte':
      return simple(bytesType, 2, given ?? stringSizeMax)
    case 'duration':
      return simple(durationType, 3, 32)
    case 'date':
      return simple(timestampType, 12, 12)
    case 'date-time':
      return simple(timestampType, 21, 32)
  }
  if (given !== undefined) return simple(stringType, 2, 4 * given)
  if (!values?.length) return simple(stringType, 2, stringSizeMax)
  return simple(
    stringType,
    2,
    Math.max(0, ...values.map((value) => (typeof value === 'string' ? new TextEncoder().encode(value).length : 0))),
  )
}

/** A type and the object types nested in it. Object types are named by their path, such as `selfType.spec`. */
export interface NamedTypes {
  readonly type: Type
  readonly structs: ReadonlyMap<string, Struct>
}

export function namedTypesOf(declaration: Declaration, name: string): NamedTypes {
  const structs = new Map<string, Struct>()
  return { type: typeOf(declaration, name, structs), structs }
}

function typeOf(declaration: Declaration, name: string, structs: Map<string, Struct>): Type {
  const element = declaration.element ?? declaration
  switch (declaration.kind) {
    case 'list':
      return listOf(typeOf(element, `${name}.@idx`, structs))
    case 'map':
      return mapOf(stringType, typeOf(element, `${name}.@elem`, structs))
    case 'object': {
      const fields = new Map([...(declaration.fields ?? [])].map(([field, one]) => [field, typeOf(one, `${name}.${field}`, structs)]))
      const type = structType(name)
      structs.set(name, { type, field: (field) => fields.get(field) ?? (isReserved(field) ? fields.get(`__${field}__`) : undefined) })
      return type
    }
    default:
      return declaration.type
  }
}

/** Returns the maximum size of the value at `path`. Path elements are field names, `@items`, `@values` or `@keys`. */
export function sizeAt(declaration: Declaration, path: readonly string[]): number | undefined {
  let at: Declaration | undefined = declaration
  for (const step of path) {
    if (step === '@items' || step === '@values') at = at.element
    else if (step === '@keys') at = at.kind === 'map' ? simple(stringType, 2) : undefined
    else at = at.fields?.get(step)
    if (!at) return undefined
  }
  return at.sizeMax
}
