/**
 * OpenAPI definitions of custom resources: the CRD's schema plus apiVersion, kind and metadata (apiextensions-apiserver's
 * pkg/controller/openapi/{builder,v2}). OpenAPI v2 cannot express everything that v3 can, and kubectl would reject valid objects against a
 * partial schema. Such parts are therefore left unspecified in v2.
 */
import { getOwn } from '../../../base/records.js'
import { definitionNameOf } from '../custom/schema.js'
import type { Kind } from '../kind.js'
import type { JSONSchemaProps } from '../types/apiextensions-v1.js'
import { additionalOf, itemsOf } from '../validation/apiextensions/schema-parts.js'
import { type Dialect, type Json, reference } from './definitions.js'

type Schema = JSONSchemaProps

const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1'
/** Built-in kinds from which the descriptions of apiVersion, kind and metadata are taken. */
const samples = { object: 'io.k8s.api.core.v1.Pod', list: 'io.k8s.api.core.v1.PodList' }
/** Fallback descriptions of the metadata field, for `kubectl explain`. */
const metadataTexts: Readonly<Record<string, string>> = { ObjectMeta: "Standard object's metadata.", ListMeta: 'Standard list metadata.' }

/** A definition and the names of the definitions that it references. */
export interface CustomDefinition {
  readonly definition: Json
  readonly refersTo: readonly string[]
}

/** Returns the definition name of a custom resource's list, such as `com.example.stable.v1.CronTabList`. */
export const listNameOf = (kind: Kind): string => definitionNameOf({ ...kind, kind: kind.listKind })

/** Returns the definitions of the custom kinds and their lists, by name. Built-in kinds are skipped. */
export function customDefinitions(kinds: Iterable<Kind>, dialect: Dialect): ReadonlyMap<string, CustomDefinition> {
  const all = new Map<string, CustomDefinition>()
  for (const kind of kinds) {
    if (!kind.schema.custom) continue
    const selectable = Object.keys(kind.strategy.selectableFields ?? {}).map((fieldPath) => ({ fieldPath }))
    const more = selectable.length > 0 ? { 'x-kubernetes-selectable-fields': selectable } : {}
    const definition = { ...resourceSchema(kind.schema.custom.structural, dialect), ...kindOf(kind, kind.kind), ...more }
    all.set(kind.schema.name, { definition, refersTo: [`${meta}.ObjectMeta`] })
    all.set(listNameOf(kind), { definition: { ...listOf(kind, dialect), ...more }, refersTo: [`${meta}.ListMeta`, kind.schema.name] })
  }
  return all
}

const kindOf = ({ group, version }: Kind, kind: string): Json => ({ 'x-kubernetes-group-version-kind': [{ group, kind, version }] })

function typeFields(sample: string, metadata: string, { version, descriptions }: Dialect): Record<string, Json> {
  const texts = descriptions.get(sample)
  const published = (name: string): Json => (texts?.get(name) ? { description: texts.get(name) } : {})
  const ref = reference(`${meta}.${metadata}`, version)
  return {
    apiVersion: { ...published('apiVersion'), type: 'string' },
    kind: { ...published('kind'), type: 'string' },
    metadata: { description: metadataTexts[metadata], ...published('metadata'), ...(version === 2 ? ref : { allOf: [ref] }) },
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

/** Converts the root schema of a custom resource. */
function resourceSchema(schema: Schema, dialect: Dialect): Json {
  const { version } = dialect
  // If any properties were listed, kubectl would reject the unknown fields that the schema allows.
  if (version === 2 && schema['x-kubernetes-preserve-unknown-fields']) return { type: 'object' }
  const published = version === 2 ? toVersion2(schema) : toVersion3(schema, dialect)
  return {
    ...published,
    properties: { ...(published['properties'] as Json | undefined), ...typeFields(samples.object, 'ObjectMeta', dialect) },
  }
}

const intOrString = [{ type: 'integer' }, { type: 'string' }]

function toVersion3(schema: Schema, dialect: Dialect): Json {
  const inner = (part: Schema): Json => toVersion3(part, dialect)
  const { properties, required = [] } = schema
  const published: Record<string, unknown> = { ...schema, ...mapChildren(schema, inner) }
  if (schema['x-kubernetes-int-or-string'] && !schema.anyOf) published['anyOf'] = intOrString
  if (!schema['x-kubernetes-embedded-resource']) return published
  return {
    ...published,
    required: [...new Set([...required, 'kind', 'apiVersion'])],
    properties: { ...(properties ? (published['properties'] as Json) : {}), ...typeFields(samples.object, 'ObjectMeta', dialect) },
  }
}

/** Converts the child schemas with `inner`. */
function mapChildren(schema: Schema, inner: (schema: Schema) => Json): Record<string, unknown> {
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

/** Drops what OpenAPI v2 cannot publish: allOf, anyOf, oneOf, not, defaults and nullable. */
function toVersion2(schema: Schema): Json {
  const { allOf: _all, anyOf: _any, oneOf: _one, not: _not, default: _default, nullable, type, required, ...rest } = schema
  const { properties, items, additionalProperties, ...plain } = rest
  const keepsUnknown = schema['x-kubernetes-preserve-unknown-fields'] === true
  const hidesChildren = nullable === true || keepsUnknown
  const requiredNames = additionalOf(schema)?.schema?.nullable
    ? []
    : (required ?? []).filter((name) => !getOwn(schema.properties, name)?.nullable)
  const untyped = nullable === true || (keepsUnknown && (type === 'object' || type === 'array'))
  return {
    ...plain,
    ...(type && !untyped ? { type } : {}),
    ...(requiredNames.length > 0 ? { required: requiredNames } : {}),
    ...(additionalProperties === undefined ? {} : { additionalProperties }),
    ...(hidesChildren ? additionalOnly(schema) : mapChildren(schema, toVersion2)),
  }
}

function additionalOnly(schema: Schema): Json {
  const additional = additionalOf(schema)?.schema
  return additional ? { additionalProperties: toVersion2(additional) } : {}
}
