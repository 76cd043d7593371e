/** A field of a custom resource: its place, its schema and the sample's value. */

import { isRecord } from '../../../base/records.js'
import type { Schema } from '../../../kubernetes/api/validation/apiextensions/schema-parts.js'
import { type Path, valueAt } from './edits.js'

export interface Field {
  readonly path: Path
  /** The last key of the path. An item of a list has the list's name. */
  readonly name: string
  readonly schema: Schema
  /** The sample's value, or undefined if the sample does not set the field. */
  readonly value: unknown
  readonly isRequired: boolean
  readonly parent?: Field
}

/** Users do not set these, neither in a resource nor in one that it embeds. */
const envelope = ['apiVersion', 'kind', 'status']

export const rootField = (schema: Schema | undefined, object: object): Field => ({
  path: [],
  name: '',
  schema: completed(schema, object),
  value: object,
  isRequired: true,
})

/** Adds a type to a schema that has none, inferred from the sample's value. */
function completed(schema: Schema | undefined, value: unknown): Schema {
  if (schema?.type || value === undefined || value === null) return schema ?? {}
  const type = Array.isArray(value) ? 'array' : Number.isInteger(value) ? 'integer' : typeof value
  return { ...schema, type }
}

export function childOf(parent: Field, key: string | number): Field {
  const { properties, items, additionalProperties, required = [] } = parent.schema
  const declared = typeof key === 'number' ? items : (valueAt(properties, [key]) ?? additionalProperties)
  const value = valueAt(parent.value, [key]) ?? undefined
  return {
    path: [...parent.path, key],
    name: typeof key === 'number' ? parent.name : key,
    schema: completed(isRecord(declared) ? declared : undefined, value),
    value,
    isRequired: typeof key === 'number' || required.includes(key),
    parent,
  }
}

/** The declared properties and those of the sample, or a list's first item. */
export function childrenOf(field: Field): Field[] {
  const { schema, value, name, path } = field
  if (schema.type === 'array') return [childOf(field, 0)]
  const keys = [...new Set([...Object.keys(isRecord(value) ? value : {}), ...Object.keys(schema.properties ?? {}).sort()])]
  const isResource = path.length === 0 || (keys.includes('spec') && (keys.includes('metadata') || keys.includes('apiVersion')))
  const isObjectMeta = name === 'metadata' && keys.includes('labels')
  const isExplored = (key: string): boolean => {
    if (isResource && envelope.includes(key)) return false
    if (path.length === 0 && key === 'metadata') return false
    return !isObjectMeta || key === 'labels' || key === 'annotations'
  }
  return keys.filter(isExplored).map((key) => childOf(field, key))
}

/** Returns the fields that contain this one, from its parent to the root. */
export const ancestorsOf = ({ parent }: Field): Field[] => (parent ? [parent, ...ancestorsOf(parent)] : [])
export const isScalar = ({ schema }: Field): boolean => schema.type !== 'object' && schema.type !== 'array'
/** The sample's value, or the schema's default. */
export const effectiveValue = ({ value, schema }: Field): unknown => value ?? schema.default
/** Whether the field's description states that it defaults to true. */
export const isOnByDefault = ({ schema }: Field): boolean => /default\w*:? (is |to )?.?true/i.test(schema.description ?? '')

/** 'tlsSecretName' becomes 'tls secret name', so that patterns can match whole words. */
export function wordsOf(name: string): string {
  return name
    .replace(/([a-z\d])([A-Z])|([A-Z])([A-Z][a-z]{2})/g, '$1$3 $2$4')
    .replace(/[^a-z\d]+/gi, ' ')
    .toLowerCase()
}

export const isNamed = (field: Field | undefined, pattern: RegExp): boolean => field !== undefined && pattern.test(wordsOf(field.name))

/** Whether the field's name suggests a number of pods. */
export const isCount = (field: Field): boolean =>
  field.schema.type === 'integer' &&
  isNamed(field, /\b(replicas?|instances|members|nodes|workers|shards)( count)?$|^(cluster )?size$|^count$/)

/**
 * Whether the field is inside a pod's or Service's spec, which most operators pass on as a whole. One telltale property identifies each.
 */
export const isEmbedded = (field: Field): boolean =>
  ancestorsOf(field).some(({ schema: { properties = {} } }) => 'hostPID' in properties || 'sessionAffinityConfig' in properties)

/** Whether the field's name suggests that it stops the operator's work. */
export const isPause = (field: Field): boolean => isNamed(field, /\b(paused?|suspend(ed)?|unmanaged|dry run|management state|managed by)\b/)

/** Whether the field seems to name another object, such as a Secret. A generated name refers to nothing. */
export function isReference(field: Field): boolean {
  const kinds = /\b(refs?|reference|secrets?|config ?maps?|class|account|claim|namespaces?|issuer)( names?)?$/
  return [field, ...ancestorsOf(field)].some((one) => isNamed(one, kinds))
}
