/**
 * A schema prepared for the codecs' inner loops. Fields have positions, so an object can be collected into an array and written in order
 * without looking up every possible field by name.
 */

import { put } from '../../../base/records.js'
import type { FieldSchema, ObjectSchema, TypeSchema } from '../schema/types.js'

export interface Layout {
  readonly fields: readonly FieldSchema[]
  readonly positions: ReadonlyMap<string, number>
  /** Each field's path in Go's error messages. */
  readonly paths: readonly string[]
  /** The struct's name in Go's error messages. */
  readonly structName: string
}

/** The struct that each Go struct embeds. Embedded structs have no name in JSON, but Go's error paths include them. */
const embedded: Readonly<Record<string, string>> = {
  ConfigMapEnvSource: 'LocalObjectReference',
  ConfigMapKeySelector: 'LocalObjectReference',
  ConfigMapProjection: 'LocalObjectReference',
  ConfigMapVolumeSource: 'LocalObjectReference',
  DeviceAllocationConfiguration: 'DeviceConfiguration',
  DeviceClaimConfiguration: 'DeviceConfiguration',
  DeviceClassConfiguration: 'DeviceConfiguration',
  EphemeralContainer: 'EphemeralContainerCommon',
  IngressRule: 'IngressRuleValue',
  NamedRuleWithOperations: 'RuleWithOperations',
  PersistentVolumeSpec: 'PersistentVolumeSource',
  Probe: 'ProbeHandler',
  RuleWithOperations: 'Rule',
  SecretEnvSource: 'LocalObjectReference',
  SecretKeySelector: 'LocalObjectReference',
  SecretProjection: 'LocalObjectReference',
  Volume: 'VolumeSource',
}

/** Removes the embedded structs from the field path in a decoding error. Kubernetes 1.34's JSON decoder does not name them. */
export function withoutEmbeddedStructs(message: string): string {
  const names = Object.values(embedded)
  return message.replace(/(?<=into Go struct field \w+)\.\S+/, (path) =>
    path
      .split('.')
      .filter((part) => !names.includes(part))
      .join('.'),
  )
}

/** Returns a field's name, prefixed with the embedded structs that contain it. */
function pathOf(struct: string, { name, protobuf = [] }: FieldSchema): string {
  let path = ''
  let within = embedded[struct]
  for (let depth = 1; depth < protobuf.length && within !== undefined; depth++) {
    path += `${within}.`
    within = embedded[within]
  }
  return path + name
}

const layouts = new WeakMap<ObjectSchema, Layout>()

/** Returns the cached layout of a schema. */
export function layoutOf(schema: ObjectSchema): Layout {
  const known = layouts.get(schema)
  if (known) return known
  const fields = [...schema.fields.values()]
  const name = schema.goType ?? schema.name
  const structName = name.slice(name.lastIndexOf('.') + 1)
  const layout: Layout = {
    fields,
    positions: new Map(fields.map((field, i) => [field.name, i])),
    paths: fields.map((field) => pathOf(structName, field)),
    structName,
  }
  layouts.set(schema, layout)
  return layout
}

/**
 * Builds an object from field values given by position. Fields are in schema order. Zero scalars with omitempty are dropped, and fields
 * without omitempty get their zero value. Empty lists and maps are kept (see omit-empty.ts). `unknown` holds extra members to preserve.
 */
export function assemble(values: readonly unknown[], layout: Layout, unknown?: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const object: Record<string, unknown> = {}
  const { fields } = layout
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i]
    if (field === undefined) break
    const value = values[i]
    if (value === undefined) {
      const zero = field.always && !field.pointer ? zeroOf(field.type) : undefined
      if (zero !== undefined) object[field.name] = zero
    } else if (field.pointer || field.always || !isZero(value)) object[field.name] = value
  }
  if (unknown) for (const key of Object.keys(unknown)) put(object, key, unknown[key])
  return object
}

/** Returns a type's Go zero value in decoded form, or undefined if that is nil or the zero time. */
export function zeroOf(type: TypeSchema): unknown {
  switch (type.type) {
    case 'string':
      if (type.format === 'quantity') return '0'
      if (type.format === 'int-or-string') return 0
      return type.format === undefined || type.format === 'duration' ? '' : undefined
    case 'integer':
    case 'number':
      return 0
    case 'boolean':
      return false
    case 'object':
      return assemble([], layoutOf(type.object))
    default:
      return undefined
  }
}

/** Returns the zero value for a map entry or list item, which cannot be omitted. */
export function zeroElement(type: TypeSchema): unknown {
  return zeroOf(type) ?? (type.type === 'string' && type.format === 'byte' ? '' : null)
}

const isZero = (value: unknown): boolean => value === '' || value === 0 || value === false
