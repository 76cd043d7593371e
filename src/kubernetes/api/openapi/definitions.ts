/** Converts ObjectSchemas to OpenAPI v2 or v3 definitions, with Kubernetes' extensions. */

import { unreachable } from '../../../base/assert.js'
import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import { type Gates, isGateOn } from '../gates/history.js'
import type { FieldSchema, ObjectSchema, OpaqueForm, TypeSchema } from '../schema/types.js'
import { enumValuesOf } from './enumerations.js'

export type Json = Readonly<Record<string, unknown>>

/** The `info` of every document. The version is that of the Kubernetes API. */
export const infoOf = (version: KubernetesVersion): Json => ({ title: 'Kubernetes', version })

/** Descriptions by definition and field; the field '' is the definition itself. */
export type Descriptions = ReadonlyMap<string, ReadonlyMap<string, string>>

export interface Dialect extends Gates {
  readonly version: 2 | 3
  readonly descriptions: Descriptions
}

const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1'
const extensions = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1'
const opaqueNames: Readonly<Record<OpaqueForm, string>> = {
  RawExtension: 'io.k8s.apimachinery.pkg.runtime.RawExtension',
  FieldsV1: `${meta}.FieldsV1`,
  Patch: `${meta}.Patch`,
  JSON: `${extensions}.JSON`,
  JSONSchemaPropsOrArray: `${extensions}.JSONSchemaPropsOrArray`,
  JSONSchemaPropsOrBool: `${extensions}.JSONSchemaPropsOrBool`,
  JSONSchemaPropsOrStringArray: `${extensions}.JSONSchemaPropsOrStringArray`,
}
const formatNames: Readonly<Record<string, string>> = {
  'date-time': `${meta}.Time`,
  'micro-time': `${meta}.MicroTime`,
  quantity: 'io.k8s.apimachinery.pkg.api.resource.Quantity',
  'int-or-string': 'io.k8s.apimachinery.pkg.util.intstr.IntOrString',
}

/** Parses the build's descriptions.json, which test/build/descriptions.mjs generates. */
export function parseDescriptions(text: string): Descriptions {
  const all = JSON.parse(text) as Readonly<Record<string, Readonly<Record<string, string>>>>
  return new Map(Object.entries(all).map(([name, texts]) => [name, new Map(Object.entries(texts))]))
}

/** Returns the definition of a type without fields, such as Time or Quantity. Returns undefined for other names. */
export function scalarDefinition(name: string, { version, descriptions }: Dialect): Json | undefined {
  const body = scalarBody(name, version)
  const description = descriptions.get(name)?.get('')
  return body && { ...(description ? { description } : {}), ...body }
}

function scalarBody(name: string, version: 2 | 3): Json | undefined {
  switch (name) {
    case formatNames['date-time']:
    case formatNames['micro-time']:
      return { type: 'string', format: 'date-time' }
    case formatNames['quantity']:
      return version === 2 ? { type: 'string' } : { oneOf: [{ type: 'string' }, { type: 'number' }] }
    case formatNames['int-or-string']:
      return { format: 'int-or-string', ...(version === 2 ? { type: 'string' } : { oneOf: [{ type: 'integer' }, { type: 'string' }] }) }
    case opaqueNames.RawExtension:
    case opaqueNames.FieldsV1:
    case opaqueNames.Patch:
      return { type: 'object' }
    case opaqueNames.JSON:
    case opaqueNames.JSONSchemaPropsOrArray:
    case opaqueNames.JSONSchemaPropsOrBool:
    case opaqueNames.JSONSchemaPropsOrStringArray:
      return {}
    default:
      return undefined
  }
}

/** Returns the definition of an object type. `kinds` overrides the group-version-kinds that it lists. */
export function objectDefinition(schema: ObjectSchema, dialect: Dialect, kinds = schema.groupVersionKinds): Json {
  const texts = dialect.descriptions.get(schema.name)
  const required = [...schema.fields.values()].filter((field) => field.required).map(({ name }) => name)
  const properties: Record<string, Json> = {}
  for (const name of [...schema.fields.keys()].sort()) {
    const field = schema.fields.get(name)
    if (field) properties[name] = property(field, { dialect, of: schema.name }, texts?.get(name) ?? typeDescription(field, dialect))
  }
  return {
    ...(texts?.get('') ? { description: texts.get('') } : {}),
    ...(required.length ? { required } : {}),
    type: 'object',
    ...(schema.fields.size ? { properties } : {}),
    ...(kinds.length ? { 'x-kubernetes-group-version-kind': kinds } : {}),
    ...(schema.mapType === 'atomic' ? { 'x-kubernetes-map-type': 'atomic' } : {}),
    ...(schema.unions?.length
      ? {
          'x-kubernetes-unions': schema.unions.map(({ discriminator, fields }) => ({
            ...(discriminator ? { discriminator } : {}),
            'fields-to-discriminateBy': fields,
          })),
        }
      : {}),
  }
}

/** Returns the description of an object field's type, as a fallback for a field without its own. */
function typeDescription({ type }: FieldSchema, { descriptions }: Dialect): string | undefined {
  return type.type === 'object' ? descriptions.get(type.object.name)?.get('') : undefined
}

/** The definition in which a type appears. */
interface DefinitionContext {
  readonly dialect: Dialect
  /** The name of the definition. */
  readonly of: string
}

function property(field: FieldSchema, context: DefinitionContext, description: string | undefined): Json {
  const { version } = context.dialect
  const type = typeDefinition(field.type, context)
  const preset = version === 3 ? defaultOf(field) : {}
  const text = `${description ?? ''}${enumSuffix(type)}`
  const extra = {
    ...(text ? { description: text } : {}),
    ...preset,
    ...(field.patchMergeKey === undefined ? {} : { 'x-kubernetes-patch-merge-key': field.patchMergeKey }),
    ...(field.patchStrategy.length ? { 'x-kubernetes-patch-strategy': field.patchStrategy.join(',') } : {}),
    ...(field.type.type === 'object' && field.type.mapType ? { 'x-kubernetes-map-type': field.type.mapType } : {}),
    ...(field.type.type === 'object' && field.type.listType ? { 'x-kubernetes-list-type': field.type.listType } : {}),
  }
  return version === 3 ? withSiblings(type, extra) : { ...type, ...extra }
}

/** Lists the enum values after a description, for clients that show only descriptions. */
function enumSuffix({ enum: values }: Json): string {
  return values ? `\n\nPossible enum values:\n${(values as readonly string[]).map((value) => ` - \`"${value}"\``).join('\n')}` : ''
}

/** A $ref may have no siblings, so it is wrapped in allOf when there are extra keys. */
function withSiblings(type: Json, extra: Json): Json {
  return '$ref' in type && Object.keys(extra).length > 0 ? { ...extra, allOf: [type] } : { ...type, ...extra }
}

function defaultOf({ type, default: preset, zeroDefault }: FieldSchema): Json {
  if (preset !== undefined) return { default: preset }
  return zeroDefault ? { default: zeroOf(type) } : {}
}

function zeroOf(type: TypeSchema): unknown {
  switch (type.type) {
    case 'boolean':
      return false
    case 'integer':
    case 'number':
      return 0
    case 'string':
      return type.format === undefined ? '' : {}
    default:
      return {}
  }
}

/** Returns the schema of a list item or map value. In v3 its default is the zero value, unless the type has a custom encoding. */
function elementDefinition(type: TypeSchema, context: DefinitionContext): Json {
  const definition = typeDefinition(type, context)
  const isPlain = type.type === 'string' ? type.format === undefined : !['list', 'map', 'any'].includes(type.type)
  return context.dialect.version === 3 && isPlain ? withSiblings(definition, { default: zeroOf(type) }) : definition
}

function typeDefinition(type: TypeSchema, context: DefinitionContext): Json {
  const { version } = context.dialect
  switch (type.type) {
    case 'string': {
      const name = formatNames[type.format ?? '']
      if (name) return reference(name, version)
      const hasEnum = type.goName && isGateOn('OpenAPIEnums', context.dialect)
      const values = hasEnum ? enumValuesOf(type.goName, context.of, context.dialect.kubernetesVersion) : undefined
      return {
        type: 'string',
        ...(values ? { enum: values } : {}),
        ...(type.format === 'byte' ? { format: 'byte' } : {}),
        ...(type.listType ? { 'x-kubernetes-list-type': type.listType } : {}),
      }
    }
    case 'integer':
      return { type: 'integer', format: type.format }
    case 'number':
      return { type: 'number', format: 'double' }
    case 'boolean':
      return { type: 'boolean' }
    case 'any':
      return reference(opaqueNames[type.form ?? 'JSON'], version)
    case 'object':
      return reference(type.object.name, version)
    case 'list':
      return {
        type: 'array',
        items: elementDefinition(type.items, context),
        ...(type.unstated ? {} : { 'x-kubernetes-list-type': type.listType }),
        ...(type.mapKeys.length ? { 'x-kubernetes-list-map-keys': type.mapKeys } : {}),
      }
    case 'map':
      return {
        type: 'object',
        additionalProperties: elementDefinition(type.values, context),
        ...(type.unstated ? {} : { 'x-kubernetes-map-type': type.mapType }),
      }
    default:
      return unreachable(type)
  }
}

export function reference(name: string, version: 2 | 3): Json {
  return { $ref: `${version === 2 ? '#/definitions/' : '#/components/schemas/'}${name}` }
}

/**
 * Returns the sorted names of all definitions reachable from `names`. `find` returns an object's schema, and `refersTo` returns the
 * references of a definition that has no such schema.
 */
export function closure(
  names: Iterable<string>,
  find: (name: string) => ObjectSchema | undefined,
  refersTo: (name: string) => readonly string[] = () => [],
): string[] {
  const reached = new Set<string>()
  const visit = (name: string): void => {
    if (reached.has(name)) return
    reached.add(name)
    for (const field of find(name)?.fields.values() ?? []) follow(field.type)
    for (const other of refersTo(name)) visit(other)
  }
  const follow = (type: TypeSchema): void => {
    switch (type.type) {
      case 'object':
        return visit(type.object.name)
      case 'list':
        return follow(type.items)
      case 'map':
        return follow(type.values)
      case 'any':
        return visit(opaqueNames[type.form ?? 'JSON'])
      case 'string':
        if (formatNames[type.format ?? '']) visit(formatNames[type.format ?? ''] ?? '')
        return
      default:
        return
    }
  }
  for (const name of names) visit(name)
  return [...reached].sort()
}
