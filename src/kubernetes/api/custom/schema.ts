/**
 * Converts a CRD's schema to the internal ObjectSchema, which server-side apply and OpenAPI publishing use to tell objects, maps and lists
 * apart and to find list keys (kube-openapi's schemaconv). Decoding uses the CRD's own schema instead: see read.ts.
 */
import type { FieldSchema, ObjectSchema, TypeSchema } from '../schema/types.js'
import { additionalOf, itemsOf, propertiesOf, type Schema } from '../validation/apiextensions/schema-parts.js'

interface Named {
  readonly group: string
  readonly version: string
  readonly kind: string
}

/** The state of a conversion: ObjectMeta's schema for embedded resources, and whether an ancestor preserves unknown fields. */
interface Conversion {
  readonly metadata: ObjectSchema
  readonly keeps: boolean
}

const anything: TypeSchema = { type: 'any' }
const text: TypeSchema = { type: 'string' }
/** A scalar of any type. */
const scalar: TypeSchema = { type: 'string', format: 'int-or-string' }

/** Returns the kind's OpenAPI definition name, such as `com.example.stable.v1.CronTab`. */
export function definitionNameOf({ group, version, kind }: Named): string {
  return `${group.split('.').reverse().join('.')}.${version}.${kind}`
}

/** Returns the schema of a custom kind. `metadata` is ObjectMeta's schema. Without a CRD schema, all fields are preserved. */
export function objectSchemaOf(named: Named, schema: Schema | undefined, metadata: ObjectSchema): ObjectSchema {
  const name = definitionNameOf(named)
  const structural: Schema = schema ?? { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
  const object = objectOf(name, { ...structural, 'x-kubernetes-embedded-resource': true }, { metadata, keeps: false })
  return { ...object, groupVersionKinds: [named], custom: { structural, metadata } }
}

function objectOf(name: string, schema: Schema, conversion: Conversion): ObjectSchema {
  const keeps = conversion.keeps || schema['x-kubernetes-preserve-unknown-fields'] === true
  const fields = new Map<string, FieldSchema>()
  if (schema['x-kubernetes-embedded-resource']) {
    for (const field of ['apiVersion', 'kind']) fields.set(field, fieldOf(field, text))
    fields.set('metadata', fieldOf('metadata', { type: 'object', object: conversion.metadata }))
  }
  for (const [key, property] of propertiesOf(schema))
    if (!fields.has(key))
      fields.set(key, { ...fieldOf(key, typeOf(`${name}.${key}`, property, { ...conversion, keeps })), ...defaultOf(property) })
  return {
    name,
    fields,
    mapType: schema['x-kubernetes-map-type'] === 'atomic' ? 'atomic' : 'granular',
    groupVersionKinds: [],
    ...(keeps || (propertiesOf(schema).length === 0 && !additionalOf(schema)) ? { preserveUnknown: true } : {}),
  }
}

/** Keeps the default, because an omitted list map key takes its default value. */
const defaultOf = (schema: Schema): { default?: unknown } =>
  schema.default === undefined || schema.default === null ? {} : { default: schema.default }

function fieldOf(name: string, type: TypeSchema): FieldSchema {
  // Like a Go pointer field, so that an explicit zero value is kept.
  return { name, type, required: false, patchStrategy: [], pointer: true }
}

function typeOf(name: string, schema: Schema, conversion: Conversion): TypeSchema {
  switch (schema.type) {
    case 'array':
      return listOf(name, schema, conversion)
    case 'object':
      return mapOf(name, schema, conversion)
    case 'integer':
      return { type: 'integer', format: 'int64' }
    case 'number':
      return { type: 'number' }
    case 'boolean':
      return { type: 'boolean' }
    case 'string':
      return !schema.format || schema.format === 'byte' ? text : scalar
    default:
      return anything
  }
}

function mapOf(name: string, schema: Schema, conversion: Conversion): TypeSchema {
  const mapType = schema['x-kubernetes-map-type'] === 'atomic' ? 'atomic' : 'granular'
  const additional = additionalOf(schema)
  if (additional && propertiesOf(schema).length === 0)
    return { type: 'map', values: additional.schema ? typeOf(name, additional.schema, conversion) : anything, mapType }
  return { type: 'object', object: objectOf(name, schema, conversion), mapType }
}

function listOf(name: string, schema: Schema, conversion: Conversion): TypeSchema {
  const items = itemsOf(schema)?.schema
  const declared = schema['x-kubernetes-list-type']
  const listType = declared === 'set' || declared === 'map' ? declared : 'atomic'
  const mapKeys = listType === 'map' ? (schema['x-kubernetes-list-map-keys'] ?? []) : []
  return { type: 'list', items: items ? typeOf(name, items, conversion) : anything, listType, mapKeys }
}
