/**
 * Validates a CustomResourceDefinition's names, versions, schemas and conversion (apiextensions-apiserver's
 * pkg/apis/apiextensions/validation). An update enforces only the schema rules that the old schemas satisfied.
 */
import { repeats } from '../../../../base/lists.js'
import type {
  CustomResourceConversion,
  CustomResourceDefinition,
  CustomResourceDefinitionNames,
  CustomResourceDefinitionSpec,
} from '../../types/apiextensions-v1.js'
import { each, immutable } from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, notSupported, required } from '../field-path.js'
import { isDns1035Label, isDns1123Subdomain } from '../names.js'
import { validateWebhookClient } from '../webhook-client.js'
import { validateApiApproval } from './approval.js'
import { definitionVersions, type VersionValidationOptions } from './definition-versions.js'
import { schemaTypes, validateKeyRules, validateSetItems } from './open-api-schema.js'
import { hasUnprunedDefaults } from './schema-defaults.js'
import { type Schema, someSchema } from './schema-parts.js'
import { isStructural } from './structural.js'

const reviewVersions = ['v1', 'v1beta1']
const emptyPath = field('')

interface CrdValidationOptions extends VersionValidationOptions {
  readonly knownReviewVersion: boolean
}

const strictOptions: CrdValidationOptions = {
  schemas: true,
  structural: true,
  prunedDefaults: true,
  validTypes: true,
  atomicSets: true,
  goodMapKeys: true,
  knownReviewVersion: true,
}

const specOf = (object: CustomResourceDefinition): CustomResourceDefinitionSpec => object.spec ?? ({} as CustomResourceDefinitionSpec)

export function validateCustomResourceDefinition(object: CustomResourceDefinition): FieldError[] {
  const { group = '', names } = specOf(object)
  const expected = `${names?.plural ?? ''}.${group}`
  const misnamed = (['generateName', 'name'] as const).filter((key) => object.metadata[key] && object.metadata[key] !== expected)
  return [
    ...misnamed.map((key) => invalid(field('metadata', key), object.metadata[key], 'must be spec.names.plural+"."+spec.group')),
    ...specErrors(specOf(object), strictOptions),
    ...statusErrors(object),
    ...validateStoredVersions(object),
    ...validateApiApproval(object, undefined),
    ...validatePreserveUnknownFields(object, undefined),
  ]
}

export function validateCustomResourceDefinitionUpdate(object: CustomResourceDefinition, old: CustomResourceDefinition): FieldError[] {
  const current = specOf(object)
  const previous = specOf(old)
  const path = field('spec')
  const isEstablished = old.status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True')
  return [
    ...specErrors(current, optionsForUpdate(previous)),
    ...(isEstablished ? immutable(current.scope, previous.scope, path.child('scope')) : []),
    ...(isEstablished ? immutable(current.names?.kind, previous.names?.kind, path.child('names', 'kind')) : []),
    ...immutable(current.group, previous.group, path.child('group')),
    ...immutable(current.names?.plural, previous.names?.plural, path.child('names', 'plural')),
    ...statusErrors(object),
    ...validateStoredVersions(object),
    ...validateApiApproval(object, old),
    ...validatePreserveUnknownFields(object, old),
  ]
}

export const validateCustomResourceDefinitionStatusUpdate = (object: CustomResourceDefinition): FieldError[] => statusErrors(object)

/** Returns the rules to enforce in an update: those that the old spec satisfied. */
function optionsForUpdate(old: CustomResourceDefinitionSpec): CrdValidationOptions {
  const schemas = (old.versions ?? []).map(({ schema }) => schema?.openAPIV3Schema)
  const every = (test: (schema: Schema) => boolean): boolean => schemas.every((schema) => !schema || test(schema))
  const everywhere = (test: (schema: Schema) => boolean): boolean => every((schema) => !someSchema(schema, (part) => !test(part)))
  const versions = old.conversion?.webhook?.conversionReviewVersions ?? []
  return {
    known: schemas,
    schemas: schemas.every((schema) => schema !== undefined),
    structural: old.preserveUnknownFields !== true || every((schema) => isStructural(schema, emptyPath)),
    prunedDefaults: every((schema) => !hasUnprunedDefaults(schema)),
    validTypes: everywhere(({ type }) => !type || schemaTypes.includes(type)),
    atomicSets: everywhere((schema) => schema['x-kubernetes-list-type'] !== 'set' || validateSetItems(schema, emptyPath).length === 0),
    goodMapKeys: everywhere((schema) => validateKeyRules(schema, emptyPath).length === 0),
    knownReviewVersion: versions.length === 0 || versions.some((version) => reviewVersions.includes(version)),
  }
}

function specErrors(spec: CustomResourceDefinitionSpec, options: CrdValidationOptions): FieldError[] {
  const { group, scope, names, conversion, preserveUnknownFields = false } = spec
  const path = field('spec')
  const scopes = ['Cluster', 'Namespaced']
  const wrongScope = scope && !scopes.includes(scope) ? [notSupported(path.child('scope'), scope, scopes)] : []
  const structural =
    options.structural || !preserveUnknownFields || spec.versions?.some(({ schema }) => someSchema(schema?.openAPIV3Schema, needsStructure))
  const versions = definitionVersions(spec, path, { ...options, structural: structural === true })
  const unpruned =
    preserveUnknownFields &&
    spec.versions?.some(({ schema }) => someSchema(schema?.openAPIV3Schema, (part) => part.default !== undefined && part.default !== null))
  const strategyAt = path.child('conversion', 'strategy')
  const unconverted = preserveUnknownFields && conversion && conversion.strategy !== 'None'
  return [
    ...groupErrors(group ?? '', path.child('group')),
    ...(scope ? wrongScope : [required(path.child('scope'))]),
    ...(unpruned ? [invalid(path.child('preserveUnknownFields'), true, 'must be false in order to use defaults in the schema')] : []),
    ...versions.own,
    ...(['plural', 'singular', 'kind', 'listKind'] as const).flatMap((name) =>
      names?.[name] ? [] : [required(path.child('names', name))],
    ),
    ...nameErrors(names, path.child('names')),
    ...versions.shared,
    ...(unconverted ? [invalid(strategyAt, conversion.strategy, 'must be None if spec.preserveUnknownFields is true')] : []),
    ...(conversion ? conversionErrors(conversion, path.child('conversion'), options) : []),
  ]
}

const structuralFields = ['x-kubernetes-embedded-resource', 'x-kubernetes-int-or-string', 'x-kubernetes-list-type', 'default'] as const

/** Whether the schema uses a feature that only structural schemas may use. */
const needsStructure = (schema: Schema): boolean =>
  structuralFields.some((name) => schema[name]) ||
  schema['x-kubernetes-preserve-unknown-fields'] !== undefined ||
  (schema['x-kubernetes-list-map-keys']?.length ?? 0) + (schema['x-kubernetes-validations']?.length ?? 0) > 0

function groupErrors(group: string, path: FieldPath): FieldError[] {
  if (!group) return [required(path)]
  const messages = isDns1123Subdomain(group)
  if (messages.length > 0) return [invalid(path, group, messages.join(','))]
  return group.includes('.') ? [] : [invalid(path, group, 'should be a domain with at least one dot')]
}

function nameErrors(names: CustomResourceDefinitionNames | undefined, path: FieldPath): FieldError[] {
  if (!names) return []
  const label = (value: string | undefined, at: FieldPath): FieldError[] => {
    const messages = isDns1035Label(value ?? '')
    return messages.length > 0 ? [invalid(at, value ?? '', messages.join(','))] : []
  }
  const mixedCase = (value: string | undefined, at: FieldPath): FieldError[] => {
    const messages = value ? isDns1035Label(value.toLowerCase()) : []
    return messages.length > 0 ? [invalid(at, value, `may have mixed case, but should otherwise match: ${messages.join(',')}`)] : []
  }
  const { plural, singular, kind, listKind } = names
  return [
    ...(plural ? label(plural, path.child('plural')) : []),
    ...(singular ? label(singular, path.child('singular')) : []),
    ...mixedCase(kind, path.child('kind')),
    ...mixedCase(listKind, path.child('listKind')),
    ...each(names.shortNames, path.child('shortNames'), label),
    ...(kind && kind === listKind ? [invalid(path.child('listKind'), listKind, 'kind and listKind may not be the same')] : []),
    ...each(names.categories, path.child('categories'), label),
  ]
}

/** Error paths use the internal type's field names: webhookClientConfig and conversionReviewVersions. */
function conversionErrors(
  { strategy, webhook }: CustomResourceConversion,
  path: FieldPath,
  { knownReviewVersion }: CrdValidationOptions,
): FieldError[] {
  const strategies = ['None', 'Webhook']
  const clientAt = path.child('webhookClientConfig')
  const versionsAt = path.child('conversionReviewVersions')
  const errors = strategy ? [] : [required(path.child('strategy'))]
  if (strategy && !strategies.includes(strategy)) errors.push(notSupported(path.child('strategy'), strategy, strategies))
  const { clientConfig, conversionReviewVersions: versions = [] } = webhook ?? {}
  if (strategy === 'Webhook') {
    if (clientConfig) errors.push(...validateWebhookClient(clientConfig, clientAt))
    else errors.push(required(clientAt, 'required when strategy is set to Webhook'))
    return [...errors, ...reviewVersionErrors(versions, versionsAt, knownReviewVersion)]
  }
  const message = 'should not be set when strategy is not set to Webhook'
  if (clientConfig) errors.push(forbiddenField(clientAt, message))
  return versions.length > 0 ? [...errors, forbiddenField(versionsAt, message)] : errors
}

function reviewVersionErrors(versions: readonly string[], path: FieldPath, known: boolean): FieldError[] {
  if (versions.length === 0) return [required(path)]
  const isRepeat = repeats(versions)
  const errors = each(versions, path, (version, at, i) => {
    if (isRepeat[i]) return [invalid(at, version, 'duplicate version')]
    return isDns1035Label(version).map((text) => invalid(at, version, text))
  })
  if (!known || versions.some((version) => reviewVersions.includes(version))) return errors
  return [...errors, invalid(path, versions, `must include at least one of ${reviewVersions.join(', ')}`)]
}

const statusErrors = (object: CustomResourceDefinition): FieldError[] =>
  nameErrors(object.status?.acceptedNames, field('status', 'acceptedNames'))

/** status.storedVersions must include the storage version, and each of its entries must remain in spec.versions. */
function validateStoredVersions(object: CustomResourceDefinition): FieldError[] {
  const stored = object.status?.storedVersions ?? []
  const path = field('status', 'storedVersions')
  const versions = specOf(object).versions ?? []
  if (stored.length === 0) return [invalid(path, null, 'must have at least one stored version')]
  const names = versions.map(({ name }) => name)
  const isRepeat = repeats(names)
  const declared = new Set(names)
  const storedNames = new Set(stored)
  // A stored version accounts for only the first version with its name.
  const missing = versions.filter(({ name, storage }, i) => storage && (!storedNames.has(name) || isRepeat[i]))
  return [
    ...errorsOf(missing, ({ name }) => [invalid(path, stored, `must have the storage version ${name}`)]),
    ...each(stored, path, (version, at) => {
      const lost = `was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in ${version} and removes ${version} from status.storedVersions`
      return declared.has(version) ? [] : [invalid(at, version, `missing from spec.versions; ${version} ${lost}`)]
    }),
  ]
}

function validatePreserveUnknownFields(object: CustomResourceDefinition, old: CustomResourceDefinition | undefined): FieldError[] {
  const message = 'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead'
  if (!specOf(object).preserveUnknownFields || (old && specOf(old).preserveUnknownFields)) return []
  return [invalid(field('spec', 'preserveUnknownFields'), true, message)]
}
