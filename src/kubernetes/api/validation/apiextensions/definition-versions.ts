/**
 * Validates a CRD's versions in the shape of apiextensions' internal type. That type moves the fields that are identical in all versions to
 * the top of the spec, and their errors are reported there (Convert_v1_CustomResourceDefinitionSpec_To_apiextensions_).
 */

import { validateDefinitionRules } from '../../cel/definition-rules.js'
import type {
  CustomResourceColumnDefinition,
  CustomResourceDefinitionSpec,
  CustomResourceDefinitionVersion,
  CustomResourceSubresources,
  CustomResourceValidation,
  SelectableField,
} from '../../types/apiextensions-v1.js'
import { each, same } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, forbiddenField, invalid, required, tooMany } from '../field-path.js'
import { byteLength, isDns1035Label } from '../names.js'
import { findField } from './field-json-path.js'
import { internalSchema, internalVersionContent } from './internal-schema.js'
import { type SchemaValidationOptions, validateOpenApiSchema } from './open-api-schema.js'
import { validateSchemaDefaults } from './schema-defaults.js'
import type { Schema } from './schema-parts.js'
import { structuralErrors, unsupportedFeature } from './structural.js'

const columnTypes = 'boolean,date,integer,number,string'
const columnFormats = 'byte,date,date-time,double,float,int32,int64,password'
const maxSelectableFields = 8

/** The schema rules to enforce. An update enforces only those that the old CRD satisfied. */
export interface VersionValidationOptions extends SchemaValidationOptions {
  readonly schemas: boolean
  readonly structural: boolean
  readonly prunedDefaults: boolean
  /** The old CRD's schemas. An unchanged schema is exempt from the CEL cost limits. */
  readonly known?: readonly (Schema | undefined)[]
}

/** The fields that can be set per version or for all versions. */
interface Content {
  readonly schema?: CustomResourceValidation | undefined
  readonly subresources?: CustomResourceSubresources | undefined
  readonly additionalPrinterColumns?: CustomResourceColumnDefinition[] | undefined
  readonly selectableFields?: SelectableField[] | undefined
}

const contentNames = ['schema', 'subresources', 'additionalPrinterColumns', 'selectableFields'] as const

/** Returns the fields that are identical in all versions. */
function sharedOf(versions: readonly CustomResourceDefinitionVersion[]): Content {
  const [first] = versions
  const shared = contentNames.filter((name) => first && versions.every((version) => sameContent(version[name], first[name])))
  return Object.fromEntries(shared.map((name) => [name, first?.[name]]))
}

/** Semantic equality, except that an absent value differs from an empty one. */
const sameContent = (a: unknown, b: unknown): boolean => (a === undefined) === (b === undefined) && same(a, b)

/** Returns the versions as upstream prints its internal type, with null for shared and absent fields. */
function internalVersions(versions: readonly CustomResourceDefinitionVersion[] | undefined, shared: Content): unknown {
  const own = (version: CustomResourceDefinitionVersion, name: (typeof contentNames)[number]): unknown =>
    name in shared ? null : internalVersionContent[name](version[name])
  return versions?.map((version) => ({
    Name: version.name,
    Served: version.served,
    Storage: version.storage,
    Deprecated: version.deprecated ?? false,
    DeprecationWarning: version.deprecationWarning ?? null,
    Schema: own(version, 'schema'),
    Subresources: own(version, 'subresources'),
    AdditionalPrinterColumns: own(version, 'additionalPrinterColumns'),
    SelectableFields: own(version, 'selectableFields'),
  }))
}

/** Returns the errors of the individual versions (`own`) and of the fields that they share (`shared`). */
export function definitionVersions(
  spec: CustomResourceDefinitionSpec,
  path: FieldPath,
  options: VersionValidationOptions,
): { own: FieldError[]; shared: FieldError[] } {
  const versions = spec.versions ?? []
  const at = path.child('versions')
  const shared = sharedOf(versions)
  const own: FieldError[] = []
  if (options.schemas && !shared.schema?.openAPIV3Schema)
    own.push(
      ...each(versions, at, ({ schema }, here) =>
        'schema' in shared || !schema?.openAPIV3Schema ? [required(here.child('schema', 'openAPIV3Schema'))] : [],
      ),
    )
  const contentErrors = each(versions, at, (version, here) => {
    const rest = Object.fromEntries(contentNames.filter((name) => !(name in shared)).map((name) => [name, version[name]])) as Content
    const status = (shared.subresources ?? version.subresources)?.status !== undefined
    return [...versionErrors(version, here), ...validateContent(rest, here, 'schema', status, options)]
  })
  own.push(...contentErrors)
  const names = versions.map(({ name }) => name)
  if (new Set(names).size < names.length)
    own.push(invalid(at, internalVersions(spec.versions, shared), 'must contain unique version names'))
  if (versions.filter(({ storage }) => storage).length !== 1)
    own.push(invalid(at, internalVersions(spec.versions, shared), 'must have exactly one version marked as storage version'))
  const [first = ''] = names
  const wrongName = first ? isDns1035Label(first) : []
  if (wrongName.length > 0) own.push(invalid(path.child('version'), first, wrongName.join(',')))
  const anyStatus = versions.some(({ subresources }) => subresources?.status !== undefined)
  return { own, shared: validateContent(shared, path, 'validation', anyStatus, options) }
}

function versionErrors({ name, deprecated, deprecationWarning }: CustomResourceDefinitionVersion, path: FieldPath): FieldError[] {
  const messages = isDns1035Label(name ?? '')
  return [
    ...(messages.length > 0 ? [invalid(path.child('name'), name ?? '', messages.join(','))] : []),
    ...warningErrors(deprecated === true, deprecationWarning).map((text) =>
      invalid(path.child('deprecationWarning'), deprecationWarning, text),
    ),
  ]
}

function warningErrors(deprecated: boolean, warning: string | undefined): string[] {
  if (warning === undefined) return []
  if (!deprecated) return ['can only be set for deprecated versions']
  const errors = byteLength(warning) > 256 ? ['must be <= 256 characters long'] : []
  if (warning === '') errors.push('must not be an empty string')
  const unprintable = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u.exec(warning)
  if (unprintable)
    errors.push(
      `must only contain printable UTF-8 characters; non-printable character found at index ${byteLength(warning.slice(0, unprintable.index))}`,
    )
  return errors
}

function validateContent(
  versionContent: Content,
  path: FieldPath,
  schemaField: string,
  hasStatus: boolean,
  options: VersionValidationOptions,
): FieldError[] {
  const schema = versionContent.schema?.openAPIV3Schema
  const at = path.child('selectableFields')
  const noSchema =
    schemaField === 'schema'
      ? 'may only be set when `version.schema.openAPIV3Schema` is not included'
      : 'may only be set when validations.schema is included'
  const fields = versionContent.selectableFields ?? []
  return [
    ...(schema ? schemaErrors(schema, path.child(schemaField), hasStatus, options) : []),
    ...scaleErrors(versionContent.subresources, path.child('subresources')),
    ...each(versionContent.additionalPrinterColumns, path.child('additionalPrinterColumns'), validateColumn),
    ...(fields.length === 0 ? [] : schema ? validateSelectable(fields, schema, at) : [invalid(at, '', noSchema)]),
  ]
}

const allowedAtRoot =
  'Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum MaxLength MinLength Pattern MaxItems MinItems UniqueItems MultipleOf Required Items Properties ExternalDocs Example XPreserveUnknownFields XValidations'
const allowedFields = new Set(
  allowedAtRoot
    .replace('XPreserveUnknownFields XValidations', '')
    .split(' ')
    .map((name) => `${name.slice(0, 1).toLowerCase()}${name.slice(1)}`)
    .concat('x-kubernetes-preserve-unknown-fields', 'x-kubernetes-validations'),
)

/** Validates a per-version or shared schema (validateCustomResourceDefinitionValidation). */
function schemaErrors(schema: Schema, path: FieldPath, hasStatus: boolean, options: VersionValidationOptions): FieldError[] {
  const at = path.child('openAPIV3Schema')
  const errors: FieldError[] = []
  const enabled = 'if the status subresource is enabled'
  const set = Object.entries(schema).filter(([, value]) => value !== undefined)
  if (hasStatus && set.some(([name]) => !allowedFields.has(name)))
    errors.push(invalid(at, internalSchema(schema), `only [${allowedAtRoot}] fields are allowed at the root of the schema ${enabled}`))
  else if (hasStatus && schema.type && schema.type !== 'object')
    errors.push(invalid(at.child('type'), schema.type, `only "object" is allowed as the type at the root of the schema ${enabled}`))
  if (schema.nullable) errors.push(forbiddenField(at.child('nullable'), 'nullable cannot be true at the root'))
  const unreadable = options.structural ? unsupportedFeature(schema) : undefined
  const isReadable = options.structural && unreadable === undefined
  const structural = isReadable ? structuralErrors(schema, at) : []
  const schemaProblems = isReadable && structural.length === 0 ? validateSchemaDefaults(schema, at, options.prunedDefaults) : structural
  const others = validateOpenApiSchema(schema, at, options)
  errors.push(...schemaProblems, ...others)
  const isKnown = options.known?.some((item) => same(item, schema)) === true
  if (isReadable && schemaProblems.length === 0) errors.push(...validateDefinitionRules(schema, at, others, isKnown))
  return errors.length === 0 && unreadable !== undefined ? [invalid(at, '', unreadable)] : errors
}

function scaleErrors(subresources: CustomResourceSubresources | undefined, path: FieldPath): FieldError[] {
  const scale = subresources?.scale
  if (!scale) return []
  const { specReplicasPath, statusReplicasPath, labelSelectorPath } = scale
  const under = (value: string | undefined, name: string, prefixes: readonly string[], where: string): FieldError[] => {
    const at = path.child(`scale.${name}`)
    if (!value) return [required(at)]
    if (!value.startsWith('.')) return [invalid(at, value, simplePath)]
    return prefixes.some((prefix) => value.startsWith(prefix)) ? [] : [invalid(at, value, `should be a json path under ${where}`)]
  }
  return [
    ...under(specReplicasPath, 'specReplicasPath', ['.spec.'], '.spec'),
    ...under(statusReplicasPath, 'statusReplicasPath', ['.status.'], '.status'),
    ...(labelSelectorPath ? under(labelSelectorPath, 'labelSelectorPath', ['.spec.', '.status.'], 'either .spec or .status') : []),
  ]
}

const simplePath = 'must be a simple json path starting with .'

function validateColumn({ name, type, format, jsonPath }: CustomResourceColumnDefinition, path: FieldPath): FieldError[] {
  const types = `must be one of ${columnTypes}`
  const at = path.child('JSONPath')
  const errors = name ? [] : [required(path.child('name'))]
  if (!type) errors.push(required(path.child('type'), types))
  else if (!columnTypes.split(',').includes(type)) errors.push(invalid(path.child('type'), type, types))
  if (format && !columnFormats.split(',').includes(format))
    errors.push(invalid(path.child('format'), format, `must be one of ${columnFormats}`))
  if (!jsonPath) errors.push(required(at))
  else if (!jsonPath.startsWith('.')) errors.push(invalid(at, jsonPath, simplePath))
  return errors
}

function validateSelectable(fields: readonly SelectableField[], root: Schema, path: FieldPath): FieldError[] {
  const seen = new Set<string>()
  const errors = each(fields, path, ({ jsonPath }, here) => {
    const at = here.child('jsonPath')
    if (!jsonPath) return [required(at)]
    const found = findField(jsonPath, root, false)
    if (typeof found === 'string') return [invalid(at, jsonPath, `is an invalid path: ${found}`)]
    const errors: FieldError[] = []
    const name = found.names.join('.')
    const message = 'must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.'
    if (found.names[0] === 'metadata') errors.push(invalid(at, jsonPath, 'must not point to fields in metadata'))
    if (!['string', 'boolean', 'integer'].includes(found.schema?.type ?? '')) errors.push(invalid(at, jsonPath, message))
    if (seen.has(name)) errors.push(duplicate(at, jsonPath))
    seen.add(name)
    return errors
  })
  return seen.size > maxSelectableFields ? [...errors, tooMany(path, seen.size, maxSelectableFields)] : errors
}
