/** Validates StorageVersionMigrations (pkg/apis/storagemigration/validation). */
import type { Condition } from '../../types/meta-v1.js'
import type { StorageVersionMigration } from '../../types/storagemigration-v1beta1.js'
import { immutable, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { validateConditions } from '../conditions.js'
import { type FieldError, field, invalid, required } from '../field-path.js'
import { isDns1035Label, isDns1123Subdomain } from '../names.js'

/** Returns the GroupResource with Go's zero values filled in. */
const resourceOf = (object: StorageVersionMigration): { readonly group: string; readonly resource: string } => {
  const { group = '', resource = '' } = object.spec?.resource ?? {}
  return { group, resource }
}

export const validateStorageVersionMigration = (object: StorageVersionMigration): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...resourceErrors(object),
]

export const validateStorageVersionMigrationUpdate = (object: StorageVersionMigration, old: StorageVersionMigration): FieldError[] => [
  ...validateFullMetadata(object.metadata, { namespaced: false }),
  ...resourceErrors(object),
  ...immutable({ Resource: resourceOf(object) }, { Resource: resourceOf(old) }, field('spec')),
]

function resourceErrors(object: StorageVersionMigration): FieldError[] {
  const { group, resource } = resourceOf(object)
  const path = field('spec', 'resource')
  const messages = isDns1035Label(resource)
  const wrongGroup = group === '' ? [] : isDns1123Subdomain(group)
  return [
    ...(resource === '' ? [required(path.child('resource'), 'resource is required to be set')] : []),
    ...(resource !== '' && messages.length > 0 ? [invalid(path.child('resource'), resource, messages.join(','))] : []),
    ...(wrongGroup.length > 0 ? [invalid(path.child('group'), group, wrongGroup.join(','))] : []),
  ]
}

export function validateStorageVersionMigrationStatus(object: StorageVersionMigration, old: StorageVersionMigration): FieldError[] {
  const current = object.status ?? {}
  const previous = old.status ?? {}
  const { resourceVersion: revision = '' } = current
  const path = field('status', 'conditions')
  const revisionAt = field('status', 'resourceVersion')
  const has = (list: readonly Condition[] | undefined, type: string): boolean =>
    list?.some((condition) => condition.type === type && condition.status === 'True') ?? false
  const invalidValue = (text: string): FieldError => invalid(path, (current.conditions ?? []).map(goCondition), text)
  const errors = validateKubeFinalizers(object.metadata)
  if (revision !== '' && !/^[1-9]\d*$/.test(revision))
    errors.push(invalid(revisionAt, revision, `resource version is not well formed: ${revision}`))
  errors.push(...validateConditions(current.conditions, path))
  if (previous.resourceVersion && previous.resourceVersion !== revision) errors.push(invalid(revisionAt, revision, 'field is immutable'))
  if (has(current.conditions, 'Succeeded') && has(current.conditions, 'Failed'))
    errors.push(invalidValue('Both success and failed conditions cannot be true at the same time'))
  for (const [type, name] of [
    ['Succeeded', 'Success'],
    ['Failed', 'Failed'],
  ] as const)
    if (has(previous.conditions, type) && !has(current.conditions, type))
      errors.push(invalidValue(`${name} condition cannot be set to false once it is true`))
  return errors
}

/** Returns a condition as Go marshals it. */
const goCondition = ({ type, status, observedGeneration, lastTransitionTime, reason, message }: Condition): unknown => ({
  type,
  status,
  ...(observedGeneration ? { observedGeneration } : {}),
  lastTransitionTime: lastTransitionTime ?? null,
  reason: reason ?? '',
  message: message ?? '',
})
