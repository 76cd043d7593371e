/**
 * Validates ResourcePoolStatusRequests, whose status can be written once. Upstream validates most fields declaratively
 * (pkg/apis/resource/v1alpha3/zz_generated.validations.go), so the messages differ from those of other kinds.
 */
import { repeats } from '../../../../base/lists.js'
import { internalForm } from '../../schema/internal.js'
import type { Condition } from '../../types/meta-v1.js'
import type {
  PoolStatus,
  ResourcePoolStatusRequest,
  ResourcePoolStatusRequestSpec,
  ResourcePoolStatusRequestStatus,
} from '../../types/resource-v1alpha3.js'
import { each, requiredString, same, validateKubeFinalizers, validateString } from '../checks.js'
import { validateConditions } from '../conditions.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, field, invalid, required, tooLong, tooMany } from '../field-path.js'
import { byteLength, isLongName, isLongNameOfAnyCase } from '../names.js'
import { fieldImmutable } from '../object-meta.js'

const limitMax = 1000
const poolsMax = 1000
const conditionsMax = 10
const poolNameBytesMax = 253
const errorBytesMax = 256

export const validateResourcePoolStatusRequest = (object: ResourcePoolStatusRequest): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(object.spec ?? { driver: '' }, field('spec')),
]

export const validateResourcePoolStatusRequestUpdate = (
  object: ResourcePoolStatusRequest,
  old: ResourcePoolStatusRequest,
): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...(same(object.spec, old.spec) ? [] : [invalid(field('spec'), null, fieldImmutable)]),
]

export function validateResourcePoolStatusRequestStatusUpdate(
  object: ResourcePoolStatusRequest,
  old: ResourcePoolStatusRequest,
): FieldError[] {
  const current = object.status
  const previous = old.status
  const path = field('status')
  const errors = validateKubeFinalizers(object.metadata)
  // An empty status counts as written.
  if (same(current, previous) && (current === undefined) === (previous === undefined)) return errors
  if (previous) errors.push(invalid(path, current ? internalForm('ResourcePoolStatusRequestStatus', current) : null, fieldImmutable))
  else errors.push(...validateConditions(current?.conditions, path.child('conditions')))
  return current ? [...errors, ...validateStatus(current, previous, path)] : errors
}

function validateSpec({ driver, poolName: pool, limit }: ResourcePoolStatusRequestSpec, path: FieldPath): FieldError[] {
  const at = path.child('limit')
  return [
    ...requiredString(driver, path.child('driver'), isLongNameOfAnyCase),
    ...(pool === undefined ? [] : validatePoolName(pool, path.child('poolName'))),
    ...(limit !== undefined && limit > limitMax ? [invalid(at, limit, `must be less than or equal to ${limitMax}`)] : []),
    ...validateAtLeast(1, limit, at),
  ]
}

const validateAtLeast = (min: number, value: number | bigint | undefined, path: FieldPath): FieldError[] =>
  value !== undefined && value < min ? [invalid(path, value, `must be greater than or equal to ${min}`)] : []

function validatePoolName(name: string, path: FieldPath): FieldError[] {
  const parts = errorsOf(name.split('/'), (part, i) => {
    if (part === '') return [invalid(path, name, `segment ${i}: must not be empty`)]
    return isLongName(part).map((text) => invalid(path, part, `segment ${i}: ${text}`))
  })
  return [...(byteLength(name) > poolNameBytesMax ? [tooLong(path, poolNameBytesMax)] : []), ...parts]
}

/** Unchanged fields are not validated again. */
function validateStatus(
  current: ResourcePoolStatusRequestStatus,
  previous: ResourcePoolStatusRequestStatus | undefined,
  path: FieldPath,
): FieldError[] {
  const countAt = path.child('poolCount')
  const poolsAt = path.child('pools')
  const conditionsAt = path.child('conditions')
  const { poolCount, pools = [], conditions: list = [] } = current
  const errors: FieldError[] = []
  if (!previous || poolCount !== previous.poolCount)
    errors.push(...(poolCount === undefined ? [required(countAt)] : validateAtLeast(0, poolCount, countAt)))
  if (!same(pools, previous?.pools))
    errors.push(...(pools.length > poolsMax ? [tooMany(poolsAt, pools.length, poolsMax)] : each(pools, poolsAt, validatePoolStatus)))
  if (same(list, previous?.conditions)) return errors
  return [
    ...errors,
    ...(list.length > conditionsMax ? [tooMany(conditionsAt, list.length, conditionsMax)] : validateUniqueConditions(list, conditionsAt)),
  ]
}

function validateUniqueConditions(list: readonly Condition[], path: FieldPath): FieldError[] {
  const isRepeat = repeats(list.map(({ type }) => type))
  return each(list, path, (condition, at, i) => (isRepeat[i] ? [duplicate(at, condition)] : []))
}

const validatePoolStatus = (pool: PoolStatus, path: FieldPath): FieldError[] => [
  ...requiredString(pool.driver, path.child('driver'), isLongNameOfAnyCase),
  ...(pool.poolName ? validatePoolName(pool.poolName, path.child('poolName')) : [required(path.child('poolName'))]),
  ...(pool.generation ? validateAtLeast(0, pool.generation, path.child('generation')) : [required(path.child('generation'))]),
  ...validateAtLeast(1, pool.resourceSliceCount, path.child('resourceSliceCount')),
  ...(['totalDevices', 'allocatedDevices', 'availableDevices', 'unavailableDevices'] as const).flatMap((name) =>
    validateAtLeast(0, pool[name], path.child(name)),
  ),
  ...(pool.nodeName === undefined ? [] : validateString(pool.nodeName, path.child('nodeName'), isLongName)),
  ...(byteLength(pool.validationError ?? '') > errorBytesMax ? [tooLong(path.child('validationError'), errorBytesMax)] : []),
]
