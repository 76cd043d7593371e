/** Validates ResourceQuotas: their resource names and scopes. */
import { getOwn } from '../../../../base/records.js'
import type { ResourceQuota, ResourceQuotaSpec, ScopedResourceSelectorRequirement } from '../../types/core-v1.js'
import { validateKubeFinalizers } from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, field, invalid, required } from '../field-path.js'
import { fieldImmutable } from '../object-meta.js'
import { isStandardQuotaResource, validateQuotaResourceName, validateResourceList } from './resources.js'

export const validateResourceQuota = (object: ResourceQuota): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateQuotaSpec(object.spec ?? {}, field('spec')),
  ...validateQuotaStatus(object),
]

export function validateResourceQuotaUpdate(object: ResourceQuota, old: ResourceQuota): FieldError[] {
  const current = new Set(object.spec?.scopes)
  const previous = new Set(old.spec?.scopes)
  const errors = [...validateKubeFinalizers(object.metadata), ...validateQuotaSpec(object.spec ?? {}, field('spec'))]
  if (current.size === previous.size && [...current].every((scope) => previous.has(scope))) return errors
  return [...errors, invalid(field('spec', 'scopes'), object.spec?.scopes ?? null, fieldImmutable)]
}

export const validateResourceQuotaStatusUpdate = (object: ResourceQuota): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateQuotaStatus(object),
]

const validateQuotaStatus = (object: ResourceQuota): FieldError[] =>
  (['hard', 'used'] as const).flatMap((part) =>
    validateResourceList(object.status?.[part], field('status', part), validateQuotaResourceName),
  )

const validateQuotaSpec = (spec: ResourceQuotaSpec, path: FieldPath): FieldError[] => [
  ...validateResourceList(spec.hard, path.child('hard'), validateQuotaResourceName),
  ...validateScopes(spec, path.child('scopes')),
  ...validateSelector(spec, path.child('scopeSelector', 'matchExpressions')),
]

const podResources = ['pods', 'cpu', 'memory', 'limits.cpu', 'limits.memory', 'requests.cpu', 'requests.memory']
/** The standard resources that a quota with each scope may limit. */
const scopeResources: Readonly<Record<string, readonly string[]>> = {
  Terminating: podResources,
  NotTerminating: podResources,
  NotBestEffort: podResources,
  PriorityClass: podResources,
  CrossNamespacePodAffinity: podResources,
  BestEffort: ['pods'],
  VolumeAttributesClass: ['persistentvolumeclaims', 'requests.storage'],
}
const isUnsupportedForScope = (scope: string, resource: string): boolean => {
  const supported = getOwn(scopeResources, scope)
  return supported !== undefined && isStandardQuotaResource(resource) && !supported.includes(resource)
}

/** Returns a function that lists the quota's resources that a scope does not support. */
function unsupportedResources({ hard }: ResourceQuotaSpec): (scope: string) => readonly string[] {
  const resources = Object.keys(hard ?? {}).sort()
  const byScope = new Map(Object.keys(scopeResources).map((scope) => [scope, resources.filter((one) => isUnsupportedForScope(scope, one))]))
  return (scope) => byScope.get(scope) ?? []
}

function validateScopes(spec: ResourceQuotaSpec, path: FieldPath): FieldError[] {
  const list = spec.scopes ?? []
  const unsupported = unsupportedResources(spec)
  return [
    ...errorsOf(list, (scope) => [
      ...(getOwn(scopeResources, scope) ? [] : [invalid(path, list, 'unsupported scope')]),
      ...errorsOf(unsupported(scope), () => [invalid(path, list, 'unsupported scope applied to resource')]),
    ]),
    ...validateConflicts(list, spec, path),
  ]
}

function validateConflicts(given: readonly string[], { scopes: list }: ResourceQuotaSpec, path: FieldPath): FieldError[] {
  const pairs = [
    ['BestEffort', 'NotBestEffort'],
    ['Terminating', 'NotTerminating'],
  ]
  return pairs.filter((pair) => pair.every((scope) => given.includes(scope))).map(() => invalid(path, list ?? null, 'conflicting scopes'))
}

const existsOnly =
  "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity"

function validateSelector(spec: ResourceQuotaSpec, path: FieldPath): FieldError[] {
  const list = spec.scopeSelector?.matchExpressions ?? []
  const reported = {
    MatchExpressions: list.map(({ scopeName, operator, values }) => ({ ScopeName: scopeName, Operator: operator, Values: values ?? null })),
  }
  const unsupported = unsupportedResources(spec)
  const errors = errorsOf(list, (item) => {
    const scope = item.scopeName ?? ''
    return [
      ...(getOwn(scopeResources, scope) ? [] : [invalid(path.child('scopeName'), scope, 'unsupported scope')]),
      ...errorsOf(unsupported(scope), () => [invalid(path, reported, 'unsupported scope applied to resource')]),
      ...validateRequirement(item, path),
    ]
  })
  return [
    ...errors,
    ...validateConflicts(
      list.map(({ scopeName }) => scopeName),
      spec,
      path,
    ),
  ]
}

function validateRequirement({ scopeName, operator, values = [] }: ScopedResourceSelectorRequirement, path: FieldPath): FieldError[] {
  const errors: FieldError[] = []
  if (
    ['BestEffort', 'NotBestEffort', 'Terminating', 'NotTerminating', 'CrossNamespacePodAffinity'].includes(scopeName) &&
    operator !== 'Exists'
  )
    errors.push(invalid(path.child('operator'), operator ?? '', existsOnly))
  if (operator === 'In' || operator === 'NotIn') {
    if (values.length === 0)
      errors.push(required(path.child('values'), "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector"))
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    if (values.length > 0)
      errors.push(invalid(path.child('values'), values, "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector"))
  } else errors.push(invalid(path.child('operator'), operator ?? '', 'not a valid selector operator'))
  return errors
}
