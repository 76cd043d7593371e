/** A field of a custom resource: its place, its schema and the sample's value. */
import type { Schema } from '../../api/validation/apiextensions/schema-parts.js'
import { isRecord } from '../../base/records.js'
import { type Path, valueAt } from './edits.js'

export interface Field {
  readonly path: Path
  /** For an item of a list, the list's name. */
  readonly name: string
  readonly schema: Schema
  /** Undefined if the sample does not set it. */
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

/** Where the CRD says nothing, the sample's value gives the type. */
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
  return keys
    .filter((key) => !(isResource && envelope.includes(key)) && !(path.length === 0 && key === 'metadata'))
    .filter((key) => name !== 'metadata' || key === 'labels' || key === 'annotations' || !keys.includes('labels'))
    .map((key) => childOf(field, key))
}

/** From its parent to the root. */
export const ancestorsOf = ({ parent }: Field): Field[] => (parent ? [parent, ...ancestorsOf(parent)] : [])
export const isScalar = ({ schema }: Field): boolean => schema.type !== 'object' && schema.type !== 'array'
/** The sample's value, or the schema's default. */
export const effectiveValue = ({ value, schema }: Field): unknown => value ?? schema.default
/** By its description. */
export const isOnByDefault = ({ schema }: Field): boolean => /default\w*:? (is |to )?.?true/i.test(schema.description ?? '')

/** 'tlsSecretName' becomes 'tls secret name', so that patterns can match whole words. */
export function wordsOf(name: string): string {
  return name
    .replace(/([a-z\d])([A-Z])|([A-Z])([A-Z][a-z]{2})/g, '$1$3 $2$4')
    .replace(/[^a-z\d]+/gi, ' ')
    .toLowerCase()
}

export const isNamed = (field: Field | undefined, pattern: RegExp): boolean => field !== undefined && pattern.test(wordsOf(field.name))

/** A number of pods. */
export const isCount = (field: Field): boolean =>
  field.schema.type === 'integer' &&
  isNamed(field, /\b(replicas?|instances|members|nodes|workers|shards)( count)?$|^(cluster )?size$|^count$/)

/** It is inside a pod's or Service's spec, which most operators pass on as a whole. */
export const isEmbedded = (field: Field): boolean =>
  ancestorsOf(field).some(({ schema: { properties = {} } }) => 'hostPID' in properties || 'sessionAffinityConfig' in properties)

/** It stops the operator's work. */
export const isPause = (field: Field): boolean => isNamed(field, /\b(paused?|suspend(ed)?|unmanaged|dry run|management state|managed by)\b/)

/** It names another object, which a generated value cannot make exist. */
export function isReference(field: Field): boolean {
  const kinds = /\b(refs?|reference|secrets?|config ?maps?|class|account|claim|namespaces?|issuer)( names?)?$/
  return [field, ...ancestorsOf(field)].some((one) => isNamed(one, kinds))
}
