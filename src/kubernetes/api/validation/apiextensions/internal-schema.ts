/** Converts a CRD's schema to the JSON form of upstream's internal JSONSchemaProps, which some errors print in full. */
import { ordered } from '../../codec/json-text.js'
import { entriesOf } from '../checks.js'

type Fields = Readonly<Record<string, unknown>>
type Form = (value: unknown) => unknown

const optional =
  (form: Form): Form =>
  (value) =>
    value === undefined ? null : form(value)
const text: Form = (value) => value ?? ''
const flag: Form = (value) => value ?? false
const json = optional(ordered)
const listOf = (form: Form): Form => optional((list) => (list as unknown[]).map(form))
const mapOf = (form: Form): Form => optional((map) => Object.fromEntries(entriesOf(map as Fields).map(([key, one]) => [key, form(one)])))

/** Takes the fields under their Go names, which match the JSON names but for case, punctuation and the word "kubernetes". */
const struct = (fields: Readonly<Record<string, Form>>): Form =>
  optional((value) => {
    const given = new Map(Object.entries(value as Fields).map(([name, one]) => [name.replace(/\W|kubernetes/g, '').toLowerCase(), one]))
    return Object.fromEntries(Object.entries(fields).map(([name, form]) => [name, form(given.get(name.toLowerCase()))]))
  })

const schema: Form = (value) => internalSchema(value)
const schemaOrFlag = optional((value) => ({ Allows: value !== false, Schema: typeof value === 'object' ? schema(value) : null }))
const schemaOrList = (name: string, item: Form): Form =>
  optional((value) => (Array.isArray(value) ? { Schema: null, [name]: value.map(item) } : { Schema: schema(value), [name]: null }))

export const internalSchema: Form = struct({
  ID: text,
  Schema: text,
  Ref: json,
  Description: text,
  Type: text,
  Nullable: flag,
  Format: text,
  Title: text,
  Default: json,
  Maximum: json,
  ExclusiveMaximum: flag,
  Minimum: json,
  ExclusiveMinimum: flag,
  MaxLength: json,
  MinLength: json,
  Pattern: text,
  MaxItems: json,
  MinItems: json,
  UniqueItems: flag,
  MultipleOf: json,
  Enum: json,
  MaxProperties: json,
  MinProperties: json,
  Required: json,
  Items: schemaOrList('JSONSchemas', schema),
  AllOf: listOf(schema),
  OneOf: listOf(schema),
  AnyOf: listOf(schema),
  Not: schema,
  Properties: mapOf(schema),
  AdditionalProperties: schemaOrFlag,
  PatternProperties: mapOf(schema),
  Dependencies: mapOf(schemaOrList('Property', text)),
  AdditionalItems: schemaOrFlag,
  Definitions: mapOf(schema),
  ExternalDocs: struct({ Description: text, URL: text }),
  Example: json,
  XPreserveUnknownFields: json,
  XEmbeddedResource: flag,
  XIntOrString: flag,
  XListMapKeys: json,
  XListType: json,
  XMapType: json,
  XValidations: listOf(
    struct({ Rule: text, Message: text, MessageExpression: text, Reason: json, FieldPath: text, OptionalOldSelf: json }),
  ),
})

/** The fields of a version, which errors about the list of versions print. */
export const internalVersionContent = {
  schema: struct({ OpenAPIV3Schema: schema }),
  subresources: struct({ Status: json, Scale: struct({ SpecReplicasPath: text, StatusReplicasPath: text, LabelSelectorPath: json }) }),
  additionalPrinterColumns: listOf(
    struct({ Name: text, Type: text, Format: text, Description: text, Priority: (value) => value ?? 0, JSONPath: text }),
  ),
  selectableFields: listOf(struct({ JSONPath: text })),
}
