/**
 * Validates resource names and quantities in containers, Pods, quotas, limit ranges and Nodes (pkg/apis/core/helper and
 * validateResourceRequirements).
 */
import { addToGroup } from '../../../../base/lists.js'
import { getOwn } from '../../../../base/records.js'
import { Quantity } from '../../meta/quantity.js'
import type { ResourceClaim, ResourceRequirements } from '../../types/core-v1.js'
import { type Check, dnsLabel, each, entriesOf, negativeError, quantityOf, validateString } from '../checks.js'
import {
  duplicate,
  errorsOf,
  type FieldError,
  type FieldPath,
  forbiddenField,
  invalid,
  notFoundValue,
  notSupported,
  required,
} from '../field-path.js'
import { isQualifiedName } from '../names.js'

const compute = ['cpu', 'memory', 'ephemeral-storage']
const counted = [
  'pods',
  'resourcequotas',
  'services',
  'replicationcontrollers',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'services.nodeports',
  'services.loadbalancers',
]
const quotaResources = new Set([
  ...compute,
  ...compute.flatMap((name) => [`requests.${name}`, `limits.${name}`]),
  'requests.storage',
  ...counted,
])
const standardResources = new Set([...quotaResources, 'storage'])

export const isHugePages = (name: string): boolean => name.startsWith('hugepages-')
const isQuotaHugePages = (name: string): boolean => isHugePages(name) || name.startsWith('requests.hugepages-')
/** A native resource has no domain prefix, or one under kubernetes.io. */
export const isNativeResource = (name: string): boolean => !name.includes('/') || name.includes('kubernetes.io/')
export const isExtendedResource = (name: string): boolean =>
  !isNativeResource(name) && !name.startsWith('requests.') && isQualifiedName(`requests.${name}`).length === 0
/** Whether the resource's limit may exceed its request. */
export const isOvercommitAllowed = (name: string): boolean => isNativeResource(name) && !isHugePages(name)
export const isStandardQuotaResource = (name: string): boolean => quotaResources.has(name) || isQuotaHugePages(name)
const isInteger = (name: string): boolean => counted.includes(name) || isExtendedResource(name)

export function validateResourceName(name: string, path: FieldPath): FieldError[] {
  const errors = validateString(name, path, isQualifiedName)
  if (errors.length > 0 || name.includes('/') || standardResources.has(name) || isQuotaHugePages(name)) return errors
  return [invalid(path, name, 'must be a standard resource type or fully qualified')]
}

export function validateContainerResourceName(name: string, path: FieldPath): FieldError[] {
  const errors = validateResourceName(name, path)
  if (!name.includes('/')) {
    if (!compute.includes(name) && !isHugePages(name)) errors.push(invalid(path, name, 'must be a standard resource for containers'))
  } else if (!isNativeResource(name) && !isExtendedResource(name))
    errors.push(invalid(path, name, "doesn't follow extended resource name standard"))
  return errors
}

export function validateQuotaResourceName(name: string, path: FieldPath): FieldError[] {
  const errors = validateResourceName(name, path)
  if (!name.includes('/') && !isStandardQuotaResource(name)) errors.push(invalid(path, name, 'must be a standard resource for quota'))
  return errors
}

function validatePodResourceName(name: string, path: FieldPath): FieldError[] {
  const errors = validateResourceName(name, path)
  if (errors.length > 0 || name === 'cpu' || name === 'memory' || isHugePages(name)) return errors
  return [notSupported(path, name, ['cpu', 'hugepages-', 'memory'])]
}

/** A quantity must not be negative, and must be an integer for countable resources. */
export function validateResourceQuantity(name: string, value: string, path: FieldPath): FieldError[] {
  const amount = quantityOf(value)
  const errors: FieldError[] = amount.sign() < 0 ? [invalid(path, value, negativeError)] : []
  if (isInteger(name) && amount.milliValue() % 1000n !== 0n) errors.push(invalid(path, value, 'must be an integer'))
  return errors
}

/** Validates a ResourceList with the given name validator. */
export const validateResourceList = (
  list: Readonly<Record<string, string>> | undefined,
  path: FieldPath,
  name: Check<string>,
): FieldError[] =>
  errorsOf(entriesOf(list), ([resource, value]) => [
    ...name(resource, path.key(resource)),
    ...validateResourceQuantity(resource, value, path.key(resource)),
  ])

/** Accepts any non-negative quantity (validateBasicResource). */
export const validateBasicQuantity = (value: string, path: FieldPath): FieldError[] =>
  quantityOf(value).value() < 0n ? [invalid(path, Number(quantityOf(value).value()), 'must be a valid resource quantity')] : []

/** A huge pages quantity must be a multiple of the page size. */
function validateHugePages(name: string, value: string, path: FieldPath): FieldError[] {
  if (!isHugePages(name)) return []
  const size = Quantity.tryParse(name.slice('hugepages-'.length))
  const whole = size !== undefined && size.sign() > 0 && size.milliValue() % 1000n === 0n && quantityOf(value).value() % size.value() === 0n
  return whole ? [] : [invalid(path, value, `${value} is not positive integer multiple of ${name}`)]
}

export interface ResourceValidationOptions {
  /** The names in the Pod's resourceClaims. */
  readonly claims: ReadonlySet<string>
  /** Allows quantities that are not a multiple of the page size, because the old object had one. */
  readonly allowIndivisibleHugePages?: boolean
}

/** Validates a container's limits, requests and claims. */
export const validateContainerResources = (
  resources: ResourceRequirements,
  path: FieldPath,
  options: ResourceValidationOptions,
): FieldError[] => validateRequirements(resources, path, validateContainerResourceName, options)
/** Validates Pod-level resources. */
export const validatePodResources = (resources: ResourceRequirements, path: FieldPath, options: ResourceValidationOptions): FieldError[] =>
  validateRequirements(resources, path, validatePodResourceName, options)

function validateRequirements(
  resources: ResourceRequirements,
  path: FieldPath,
  name: Check<string>,
  { claims, allowIndivisibleHugePages }: ResourceValidationOptions,
): FieldError[] {
  const { limits = {}, requests = {} } = resources
  const limitsPath = path.child('limits')
  const requestsPath = path.child('requests')
  const limitErrors = errorsOf(entriesOf(limits), ([resource, value]) => {
    const at = limitsPath.key(resource)
    return [
      ...name(resource, at),
      ...validateResourceQuantity(resource, value, at),
      ...(allowIndivisibleHugePages ? [] : validateHugePages(resource, value, at)),
    ]
  })
  const requestErrors = errorsOf(entriesOf(requests), ([resource, value]) => {
    const at = requestsPath.key(resource)
    return [
      ...name(resource, at),
      ...validateResourceQuantity(resource, value, at),
      ...validateRequestWithinLimit(resource, value, getOwn(limits, resource), path),
      ...(allowIndivisibleHugePages ? [] : validateHugePages(resource, value, at)),
    ]
  })
  const errors = [...limitErrors, ...requestErrors]
  const names = [...Object.keys(limits), ...Object.keys(requests)]
  if (names.some(isHugePages) && !names.includes('cpu') && !names.includes('memory'))
    errors.push(forbiddenField(path, 'HugePages require cpu or memory'))
  return [...errors, ...validateClaimNames(resources.claims, claims, path.child('claims'))]
}

function validateRequestWithinLimit(name: string, value: string, limit: string | undefined, path: FieldPath): FieldError[] {
  const requests = path.child('requests')
  if (limit === undefined)
    return isOvercommitAllowed(name) ? [] : [required(path.child('limits'), 'Limit must be set for non overcommitable resources')]
  const order = quantityOf(value).cmp(quantityOf(limit))
  if (order !== 0 && !isOvercommitAllowed(name)) return [invalid(requests, value, `must be equal to ${name} limit of ${limit}`)]
  return order > 0 ? [invalid(requests, value, `must be less than or equal to ${name} limit of ${limit}`)] : []
}

function validateClaimNames(claims: readonly ResourceClaim[] | undefined, known: ReadonlySet<string>, path: FieldPath): FieldError[] {
  const seen = new Set<string>()
  const requestsSeen = new Map<string, string[]>()
  return each(claims, path, ({ name = '', request = '' }, at) => {
    if (name === '') return [required(at)]
    const errors: FieldError[] = []
    const key = request ? `${name}/${request}` : name
    if (seen.has(name)) errors.push(duplicate(at, name))
    else {
      if (request) errors.push(...dnsLabel(request, at.child('request')))
      if (seen.has(key)) errors.push(duplicate(at, key))
      else if (!request) errors.push(...errorsOf(requestsSeen.get(name) ?? [], () => [duplicate(at, name)]))
      else addToGroup(requestsSeen, name, request)
      seen.add(key)
    }
    if (known.has(name)) return errors
    const list = known.size === 0 ? ' which is empty' : `: ${[...known].sort().join(', ')}`
    const { detail, ...error } = notFoundValue(at, name)
    return [...errors, { ...error, detail: `${detail}: must be one of the names in pod.spec.resourceClaims${list}` }]
  })
}
