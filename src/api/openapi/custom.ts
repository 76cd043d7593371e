/**
 * What the published API says of custom resources: their definitions' own schemas, with what every resource has. Version 2
 * knows less than version 3, and kubectl takes what it is told too little of for wrong: there it is told nothing
 * (apiextensions-apiserver's pkg/controller/openapi/{builder,v2}).
 */
import { getOwn } from '../../base/records.js'
import { definitionNameOf } from '../custom/schema.js'
import type { Kind } from '../kind.js'
import type { JSONSchemaProps } from '../types/apiextensions-v1.js'
import { additionalOf, itemsOf } from '../validation/apiextensions/schema-parts.js'
import { type Dialect, type Json, reference } from './definitions.js'

type Schema = JSONSchemaProps

const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1'
/** Built-in kinds whose descriptions of apiVersion, kind and metadata hold for all. */
const samples = { object: 'io.k8s.api.core.v1.Pod', list: 'io.k8s.api.core.v1.PodList' }
/** What kubectl explains metadata with, where the published descriptions leave it to the type. */
const metadataTexts: Readonly<Record<string, string>> = { ObjectMeta: "Standard object's metadata.", ListMeta: 'Standard list metadata.' }

/** A definition, and the names of those it refers to. */
export interface CustomDefinition {
  readonly definition: Json
  readonly refersTo: readonly string[]
}

/** What a list of a custom resource is called: `com.example.stable.v1.CronTabList`. */
export const listNameOf = (kind: Kind): string => definitionNameOf({ ...kind, kind: kind.listKind })

/** The definitions of these kinds and of their lists, by name; built-in kinds have none here. */
export function customDefinitions(kinds: Iterable<Kind>, dialect: Dialect): ReadonlyMap<string, CustomDefinition> {
  const all = new Map<string, CustomDefinition>()
  for (const kind of kinds) {
    if (!kind.schema.custom) continue
    const selectable = Object.keys(kind.strategy.selectableFields ?? {}).map((fieldPath) => ({ fieldPath }))
    const more = selectable.length > 0 ? { 'x-kubernetes-selectable-fields': selectable } : {}
    const definition = { ...whole(kind.schema.custom.structural, dialect), ...kindOf(kind, kind.kind), ...more }
    all.set(kind.schema.name, { definition, refersTo: [`${meta}.ObjectMeta`] })
    all.set(listNameOf(kind), { definition: { ...listOf(kind, dialect), ...more }, refersTo: [`${meta}.ListMeta`, kind.schema.name] })
  }
  return all
}

const kindOf = ({ group, version }: Kind, kind: string): Json => ({ 'x-kubernetes-group-version-kind': [{ group, kind, version }] })

function typeFields(sample: string, metadata: string, { version, descriptions }: Dialect): Record<string, Json> {
  const texts = descriptions.get(sample)
  const told = (name: string): Json => (texts?.get(name) ? { description: texts.get(name) } : {})
  const ref = reference(`${meta}.${metadata}`, version)
  return {
    apiVersion: { ...told('apiVersion'), type: 'string' },
    kind: { ...told('kind'), type: 'string' },
    metadata: { description: metadataTexts[metadata], ...told('metadata'), ...(version === 2 ? ref : { allOf: [ref] }) },
  }
}

function listOf(kind: Kind, dialect: Dialect): Json {
  const items = {
    description: `List of ${kind.plural}. More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md`,
    type: 'array',
    items: reference(kind.schema.name, dialect.version),
  }
  return {
    description: `${kind.listKind} is a list of ${kind.kind}`,
    type: 'object',
    required: ['items'],
    properties: { ...typeFields(samples.list, 'ListMeta', dialect), items },
    ...kindOf(kind, kind.listKind),
  }
}

/** The schema of a whole resource. */
function whole(schema: Schema, dialect: Dialect): Json {
  const { version } = dialect
  // Nothing can be said without kubectl taking all else for wrong.
  if (version === 2 && schema['x-kubernetes-preserve-unknown-fields']) return { type: 'object' }
  const told = version === 2 ? toVersion2(schema) : toVersion3(schema, dialect)
  return { ...told, properties: { ...(told['properties'] as Json | undefined), ...typeFields(samples.object, 'ObjectMeta', dialect) } }
}

const intOrString = [{ type: 'integer' }, { type: 'string' }]

function toVersion3(schema: Schema, dialect: Dialect): Json {
  const inner = (part: Schema): Json => toVersion3(part, dialect)
  const { properties, required = [] } = schema
  const told: Record<string, unknown> = { ...schema, ...parts(schema, inner) }
  if (schema['x-kubernetes-int-or-string'] && !schema.anyOf) told['anyOf'] = intOrString
  if (!schema['x-kubernetes-embedded-resource']) return told
  return {
    ...told,
    required: [...new Set([...required, 'kind', 'apiVersion'])],
    properties: { ...(properties ? (told['properties'] as Json) : {}), ...typeFields(samples.object, 'ObjectMeta', dialect) },
  }
}

/** What holds other schemas, with those told by `inner`. */
function parts(schema: Schema, inner: (schema: Schema) => Json): Record<string, unknown> {
  const items = itemsOf(schema)?.schema
  const additional = additionalOf(schema)?.schema
  return {
    ...(schema.properties
      ? { properties: Object.fromEntries(Object.entries(schema.properties).map(([name, property]) => [name, inner(property)])) }
      : {}),
    ...(items ? { items: inner(items) } : {}),
    ...(additional ? { additionalProperties: inner(additional) } : {}),
  }
}

/** Alternatives, defaults and nulls are not to be told of in version 2. */
function toVersion2(schema: Schema): Json {
  const { allOf: _all, anyOf: _any, oneOf: _one, not: _not, default: _default, nullable, type, required, ...rest } = schema
  const { properties, items, additionalProperties, ...plain } = rest
  const keepsUnknown = schema['x-kubernetes-preserve-unknown-fields'] === true
  const silent = nullable === true || keepsUnknown
  const demanded = additionalOf(schema)?.schema?.nullable
    ? []
    : (required ?? []).filter((name) => !getOwn(schema.properties, name)?.nullable)
  const untyped = nullable === true || (keepsUnknown && (type === 'object' || type === 'array'))
  return {
    ...plain,
    ...(type && !untyped ? { type } : {}),
    ...(demanded.length > 0 ? { required: demanded } : {}),
    ...(additionalProperties === undefined ? {} : { additionalProperties }),
    ...(silent ? partsWithout(schema) : parts(schema, toVersion2)),
  }
}

function partsWithout(schema: Schema): Json {
  const additional = additionalOf(schema)?.schema
  return additional ? { additionalProperties: toVersion2(additional) } : {}
}
