/**
 * Decodes custom resources. The object is kept as written, with sorted keys, except that metadata is decoded as ObjectMeta and unknown
 * fields and disallowed nulls are pruned (unstructuredSchemaCoercer in apiextensions-apiserver's customresource_handler.go). Defaults are
 * applied afterwards, by defaults.ts.
 */
import { getOwn, isRecord } from '../../../base/records.js'
import { DecodeError, type DecodeResult, decodeValue } from '../codec/decode.js'
import { NumberLiteral, ordered } from '../codec/json-text.js'
import type { CustomForm, ObjectSchema } from '../schema/types.js'
import { additionalOf, itemsOf, type Schema } from '../validation/apiextensions/schema-parts.js'
import { type FieldPath, field, invalid } from '../validation/field-path.js'
import { propertyOf, pruneNulls, pruneUnknown } from './prune.js'

type Repeated = ReadonlyMap<object, readonly (readonly [string, unknown])[]>
const none: Repeated = new Map()

/** The counterpart of decodeValue() for custom resources. Throws DecodeError. */
export function readCustom(
  value: unknown,
  { structural, metadata }: CustomForm,
  repeated: Repeated = none,
  keepsNulls = false,
): DecodeResult {
  const strict = repeated.size > 0 ? duplicates(value, repeated) : []
  const object = ordered(value)
  if (!isRecord(object)) throw new DecodeError('json: cannot unmarshal into an object')
  if (Object.hasOwn(object, 'metadata')) {
    const meta = decodeValue(object['metadata'], metadata)
    // Upstream encodes the metadata again, so that an empty list here is no request to reset.
    if ((meta.object['managedFields'] as unknown[] | undefined)?.length === 0) delete meta.object['managedFields']
    object['metadata'] = meta.object
    strict.push(...meta.strict.map((text) => text.replace('"', '"metadata.')))
  }
  for (const path of pruneUnknown(object, structural)) strict.push(`unknown field "${path}"`)
  if (!keepsNulls) pruneNulls(object, structural)
  strict.push(...readEmbedded(object, { structural, metadata }))
  return { object, strict }
}

/** Returns a strict decoding error for each duplicate key, such as `duplicate field "spec.a"`. */
export function duplicates(value: unknown, repeated: Repeated, path = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((item, i) => duplicates(item, repeated, `${path}[${i}]`))
  if (!isRecord(value) || value instanceof NumberLiteral) return []
  const seen = new Set<string>()
  const entries = repeated.get(value) ?? Object.entries(value)
  return entries.flatMap(([key, member]) => {
    const at = path === '' ? key : `${path}.${key}`
    const twice = seen.has(key) ? [`duplicate field ${JSON.stringify(at)}`] : []
    seen.add(key)
    return [...twice, ...duplicates(member, repeated, at)]
  })
}

/** Decodes the metadata of embedded resources in place, and returns their unknown field errors. Throws DecodeError. */
function readEmbedded(object: Record<string, unknown>, form: CustomForm): string[] {
  if (!hasEmbedded(form.structural)) return []
  const unknown: string[] = []
  embedded(object, { ...form.structural, 'x-kubernetes-embedded-resource': false }, field(''), form.metadata, unknown)
  return unknown
}

function embedded(value: unknown, schema: Schema | undefined, path: FieldPath, metadata: ObjectSchema, unknown: string[]): void {
  if (!schema) return
  if (Array.isArray(value)) {
    const items = itemsOf(schema)?.schema
    for (const [i, item] of value.entries()) embedded(item, items, path.index(i), metadata, unknown)
    return
  }
  if (!isRecord(value)) return
  if (schema['x-kubernetes-embedded-resource']) embeddedResource(value, path, metadata, unknown)
  const additional = additionalOf(schema)?.schema
  for (const [name, member] of Object.entries(value)) {
    const property = propertyOf(schema, name)
    embedded(member, property ?? additional, property ? path.child(name) : path.key(name), metadata, unknown)
  }
}

function embeddedResource(value: Record<string, unknown>, path: FieldPath, metadata: ObjectSchema, unknown: string[]): void {
  const refuse = (name: string, why: string): never => {
    const { field: at, detail } = invalid(path.child(name), getOwn(value, name), why)
    throw new DecodeError(`${at}: ${detail}`)
  }
  for (const name of ['apiVersion', 'kind'])
    if (Object.hasOwn(value, name) && typeof value[name] !== 'string') refuse(name, 'must be a string')
  if (!Object.hasOwn(value, 'metadata')) return
  try {
    const meta = decodeValue(value['metadata'], metadata)
    value['metadata'] = meta.object
    unknown.push(...meta.strict.map((text) => text.replace('"', `"${path.child('metadata').text}.`)))
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    refuse('metadata', error.message)
  }
}

const known = new WeakMap<Schema, boolean>()

function hasEmbedded(schema: Schema): boolean {
  let has = known.get(schema)
  if (has === undefined) {
    const parts = [...Object.values(schema.properties ?? {}), itemsOf(schema)?.schema, additionalOf(schema)?.schema]
    has = parts.some((part) => part !== undefined && (part['x-kubernetes-embedded-resource'] === true || hasEmbedded(part)))
    known.set(schema, has)
  }
  return has
}
