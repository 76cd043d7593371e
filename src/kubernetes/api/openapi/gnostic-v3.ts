/**
 * Encodes OpenAPI v3 as gnostic's protobuf message openapi.v3.Document. Field numbers come from gnostic-models' OpenAPIv3.proto. Only the
 * fields that openApiV3() and custom resources produce are supported.
 */
import protobuf from 'protobufjs/minimal.js'
import type { Json } from './definitions.js'
import { any, double, eachNamed, flag, integer, message, text, texts, vendorExtensions, type Writer } from './gnostic-fields.js'

/** Encodes a document from openApiV3(). */
export function encodeGnosticV3(document: Json): Uint8Array {
  const writer = protobuf.Writer.create()
  const { info, components } = document as { readonly info: Json; readonly components?: Json }
  text(writer, 1, document['openapi'])
  message(writer, 2, (w) => {
    text(w, 1, info['title'])
    text(w, 6, info['version'])
  })
  message(writer, 4, (w) => eachNamed(w, 1, document['paths'], pathItem))
  if (components)
    message(writer, 5, (w) => {
      if (components['schemas']) message(w, 1, (all) => eachNamed(all, 1, components['schemas'], schemaOrReference))
      if (components['securitySchemes']) message(w, 7, (all) => eachNamed(all, 1, components['securitySchemes'], securityScheme))
    })
  return writer.finish()
}

const methodNumbers: Readonly<Record<string, number>> = { get: 4, put: 5, post: 6, delete: 7, options: 8, head: 9, patch: 10 }

function pathItem(writer: Writer, value: unknown): void {
  const item = value as Json
  text(writer, 3, item['description'])
  for (const [method, number] of Object.entries(methodNumbers))
    if (item[method]) message(writer, number, (w) => operation(w, item[method] as Json))
  for (const parameter of listOf(item['parameters'])) message(writer, 13, (w) => parameterOf(w, parameter))
}

const listOf = (value: unknown): readonly Json[] => (value as readonly Json[] | undefined) ?? []

function operation(writer: Writer, object: Json): void {
  texts(writer, 1, object['tags'])
  text(writer, 3, object['description'])
  text(writer, 5, object['operationId'])
  for (const parameter of listOf(object['parameters'])) message(writer, 6, (w) => parameterOf(w, parameter))
  const body = object['requestBody'] as Json | undefined
  if (body)
    message(writer, 7, (either) =>
      message(either, 1, (w) => {
        text(w, 1, body['description'])
        content(w, 2, body['content'])
        flag(w, 3, body['required'])
      }),
    )
  message(writer, 8, (w) => eachNamed(w, 2, object['responses'], (either, response) => message(either, 1, (r) => responseOf(r, response))))
  flag(writer, 10, object['deprecated'])
  vendorExtensions(writer, 13, object)
}

/** ParameterOrReference {parameter = 1}. */
function parameterOf(writer: Writer, object: Json): void {
  message(writer, 1, (w) => {
    text(w, 1, object['name'])
    text(w, 2, object['in'])
    text(w, 3, object['description'])
    flag(w, 4, object['required'])
    if (object['schema']) message(w, 10, (schema) => schemaOrReference(schema, object['schema']))
  })
}

function responseOf(writer: Writer, value: unknown): void {
  const response = value as Json
  text(writer, 1, response['description'])
  content(writer, 3, response['content'])
}

/** MediaTypes: the schema for each media type. */
function content(writer: Writer, number: number, types: unknown): void {
  if (!types) return
  message(writer, number, (all) =>
    eachNamed(all, 1, types, (w, type) => {
      const { schema } = type as Json
      if (schema) message(w, 1, (inner) => schemaOrReference(inner, schema))
    }),
  )
}

/** {schema = 1} or {reference = 2}. */
function schemaOrReference(writer: Writer, value: unknown): void {
  const schema = value as Json
  if (schema['$ref'] === undefined) return message(writer, 1, (w) => schemaOf(w, schema))
  message(writer, 2, (w) => {
    text(w, 1, schema['$ref'])
    text(w, 3, schema['description'])
  })
}

function schemaOf(writer: Writer, schema: Json): void {
  flag(writer, 1, schema['nullable'])
  text(writer, 9, schema['title'])
  double(writer, 10, schema['multipleOf'])
  double(writer, 11, schema['maximum'])
  flag(writer, 12, schema['exclusiveMaximum'])
  double(writer, 13, schema['minimum'])
  flag(writer, 14, schema['exclusiveMinimum'])
  for (const [i, name] of ['maxLength', 'minLength'].entries()) integer(writer, 15 + i, schema[name])
  text(writer, 17, schema['pattern'])
  for (const [i, name] of ['maxItems', 'minItems'].entries()) integer(writer, 18 + i, schema[name])
  flag(writer, 20, schema['uniqueItems'])
  for (const [i, name] of ['maxProperties', 'minProperties'].entries()) integer(writer, 21 + i, schema[name])
  texts(writer, 23, schema['required'])
  for (const choice of listOf(schema['enum'])) any(writer, 24, choice)
  text(writer, 25, schema['type'])
  for (const [i, name] of ['allOf', 'oneOf', 'anyOf'].entries())
    for (const part of listOf(schema[name])) message(writer, 26 + i, (w) => schemaOrReference(w, part))
  if (schema['not']) message(writer, 29, (w) => schemaOf(w, schema['not'] as Json))
  if (schema['items']) message(writer, 30, (w) => message(w, 1, (inner) => schemaOrReference(inner, schema['items'])))
  if (schema['properties']) message(writer, 31, (w) => eachNamed(w, 1, schema['properties'], schemaOrReference))
  const additional = schema['additionalProperties']
  if (typeof additional === 'boolean') message(writer, 32, (w) => w.uint32(2 << 3).bool(additional))
  else if (additional) message(writer, 32, (w) => message(w, 1, (inner) => schemaOrReference(inner, additional)))
  if (schema['default'] !== undefined) message(writer, 33, (w) => scalar(w, schema['default']))
  text(writer, 34, schema['description'])
  text(writer, 35, schema['format'])
  vendorExtensions(writer, 36, schema)
}

/** SecuritySchemeOrReference {security_scheme = 1}. */
function securityScheme(writer: Writer, value: unknown): void {
  const scheme = value as Json
  message(writer, 1, (w) => {
    for (const [i, name] of ['type', 'description', 'name', 'in'].entries()) text(w, 1 + i, scheme[name])
  })
}

/** DefaultType {number = 1, boolean = 2, string = 3}. Other defaults cannot be represented and are left empty. */
function scalar(writer: Writer, value: unknown): void {
  if (typeof value === 'number') writer.uint32((1 << 3) | 1).double(value)
  else if (typeof value === 'boolean') writer.uint32(2 << 3).bool(value)
  else if (typeof value === 'string') writer.uint32((3 << 3) | 2).string(value)
}
