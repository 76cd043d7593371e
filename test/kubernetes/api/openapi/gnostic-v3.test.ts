/** OpenAPI v3 in protobuf: decoded with gnostic's message definitions, it must equal the JSON document. */
import { readFileSync } from 'node:fs'
import protobuf from 'protobufjs'
import t from 'tap'
import { parseDescriptions } from '../../../../src/kubernetes/api/openapi/definitions.js'
import { encodeGnosticV3 } from '../../../../src/kubernetes/api/openapi/gnostic-v3.js'
import { openApiV3 } from '../../../../src/kubernetes/api/openapi/v3.js'
import { builtinRegistry } from '../../../../src/kubernetes/api/registry.js'

/** Untyped JSON. */
type Loose = ReturnType<typeof JSON.parse>

/** The parts of gnostic's OpenAPIv3.proto that Kubernetes uses. Set TROUPE_OPENAPIV3_PROTO to use the complete file. */
const definition = `syntax = "proto3"; package openapi.v3;
message Document { string openapi = 1; Info info = 2; Paths paths = 4; Components components = 5; }
message Info { string title = 1; string version = 6; }
message Paths { repeated NamedPathItem path = 1; }
message NamedPathItem { string name = 1; PathItem value = 2; }
message PathItem { Operation get = 4; Operation put = 5; Operation post = 6; Operation delete = 7; Operation options = 8; Operation head = 9;
  Operation patch = 10; repeated ParameterOrReference parameters = 13; }
message Operation { repeated string tags = 1; string description = 3; string operation_id = 5; repeated ParameterOrReference parameters = 6;
  RequestBodyOrReference request_body = 7; Responses responses = 8; repeated NamedAny specification_extension = 13; }
message ParameterOrReference { Parameter parameter = 1; }
message Parameter { string name = 1; string in = 2; string description = 3; bool required = 4; SchemaOrReference schema = 10; }
message RequestBodyOrReference { RequestBody request_body = 1; }
message RequestBody { string description = 1; MediaTypes content = 2; bool required = 3; }
message MediaTypes { repeated NamedMediaType additional_properties = 1; }
message NamedMediaType { string name = 1; MediaType value = 2; }
message MediaType { SchemaOrReference schema = 1; }
message Responses { repeated NamedResponseOrReference response_or_reference = 2; }
message NamedResponseOrReference { string name = 1; ResponseOrReference value = 2; }
message ResponseOrReference { Response response = 1; }
message Response { string description = 1; MediaTypes content = 3; }
message Components { SchemasOrReferences schemas = 1; SecuritySchemesOrReferences security_schemes = 7; }
message SecuritySchemesOrReferences { repeated NamedSecuritySchemeOrReference additional_properties = 1; }
message NamedSecuritySchemeOrReference { string name = 1; SecuritySchemeOrReference value = 2; }
message SecuritySchemeOrReference { SecurityScheme security_scheme = 1; }
message SecurityScheme { string type = 1; string description = 2; string name = 3; string in = 4; }
message SchemasOrReferences { repeated NamedSchemaOrReference additional_properties = 1; }
message NamedSchemaOrReference { string name = 1; SchemaOrReference value = 2; }
message SchemaOrReference { oneof oneof { Schema schema = 1; Reference reference = 2; } }
message Reference { string _ref = 1; string description = 3; }
message Schema { string title = 9; double maximum = 11; double minimum = 13; int64 max_length = 15; string pattern = 17; bool unique_items = 20;
  repeated string required = 23; repeated Any enum = 24; string type = 25; repeated SchemaOrReference all_of = 26;
  repeated SchemaOrReference one_of = 27; repeated SchemaOrReference any_of = 28; Schema not = 29; ItemsItem items = 30;
  Properties properties = 31; AdditionalPropertiesItem additional_properties = 32; DefaultType default = 33; string description = 34;
  string format = 35; repeated NamedAny specification_extension = 36; }
message ItemsItem { repeated SchemaOrReference schema_or_reference = 1; }
message Properties { repeated NamedSchemaOrReference additional_properties = 1; }
message AdditionalPropertiesItem { oneof oneof { SchemaOrReference schema_or_reference = 1; bool boolean = 2; } }
message DefaultType { oneof oneof { double number = 1; bool boolean = 2; string string = 3; } }
message Any { string yaml = 2; }
message NamedAny { string name = 1; Any value = 2; }`

const file = process.env['TROUPE_OPENAPIV3_PROTO']
const { root } = protobuf.parse(file ? readFileSync(file, 'utf8').replace(/import "google.*/, '') : definition, { keepCase: true })
if (file) root.define('google.protobuf').add(new protobuf.Type('Any').add(new protobuf.Field('value', 2, 'bytes')))

const named = (list: Loose[] | undefined, read: (value: Loose) => unknown): Loose =>
  Object.fromEntries((list ?? []).map(({ name, value }) => [name, read(value)]))
const any = ({ yaml }: Loose): unknown => JSON.parse(yaml)
const media = (types: Loose): Loose => types && named(types.additional_properties, ({ schema }) => ({ schema: schemaOf(schema) }))
const parameter = ({ parameter }: Loose): Loose => ({ ...parameter, schema: schemaOf(parameter.schema) })

/** Converts a decoded schema to its JSON form. The caller drops undefined members. */
function schemaOf({ schema, reference }: Loose): Loose {
  if (reference) return { $ref: reference._ref }
  const { unique_items, all_of, one_of, any_of, items, properties, additional_properties: more, specification_extension, ...rest } = schema
  return {
    ...rest,
    uniqueItems: unique_items,
    enum: rest.enum?.map(any),
    allOf: all_of?.map(schemaOf),
    oneOf: one_of?.map(schemaOf),
    anyOf: any_of?.map(schemaOf),
    items: items && schemaOf(items.schema_or_reference[0]),
    properties: properties && named(properties.additional_properties, schemaOf),
    additionalProperties: more && (more.boolean ?? schemaOf(more.schema_or_reference)),
    default: rest.default && (Object.values(rest.default)[0] ?? {}),
    ...named(specification_extension, any),
  }
}

function operationOf({ operation_id, request_body, responses, parameters, specification_extension, ...rest }: Loose): Loose {
  const body = request_body?.request_body
  return {
    ...rest,
    operationId: operation_id,
    parameters: parameters?.map(parameter),
    requestBody: body && { ...body, content: media(body.content) },
    responses: named(responses.response_or_reference, ({ response }) => ({ ...response, content: media(response.content) })),
    ...named(specification_extension, any),
  }
}

function documentOf({ paths, components, ...rest }: Loose): Loose {
  return {
    ...rest,
    paths: named(paths.path, ({ parameters, ...operations }) => ({
      ...Object.fromEntries(Object.entries(operations).map(([method, operation]) => [method, operationOf(operation)])),
      parameters: parameters?.map(parameter),
    })),
    components: {
      schemas: named(components.schemas.additional_properties, schemaOf),
      securitySchemes: named(components.security_schemes.additional_properties, ({ security_scheme }) => security_scheme),
    },
  }
}

t.test('the protobuf form equals the JSON document', async (t) => {
  const descriptions = parseDescriptions('{"io.k8s.api.apps.v1.Deployment":{"":"A deployment.","spec":"What is wanted."}}')
  for (const name of ['apis/apps/v1', 'apis/apiextensions.k8s.io/v1', 'apis/apps', 'version']) {
    const document = JSON.parse(JSON.stringify(openApiV3(builtinRegistry(), name, { descriptions })))
    const type = root.lookupType('openapi.v3.Document')
    const decoded = type.toObject(type.decode(encodeGnosticV3(document)), { longs: Number })
    t.strictSame(JSON.parse(JSON.stringify(documentOf(decoded))), document, name)
  }
})
