/** Validates LimitRanges. The bounds and defaults of each resource must be consistent. */
import { getOwn } from '../../../../base/records.js'
import { Quantity } from '../../meta/quantity.js'
import type { LimitRange, LimitRangeItem } from '../../types/core-v1.js'
import { each, entriesOf, quantityOf, validateKubeFinalizers, validateString } from '../checks.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, required } from '../field-path.js'
import { isQualifiedName } from '../names.js'
import { isOvercommitAllowed, validateContainerResourceName, validateResourceName } from './resources.js'

export function validateLimitRange(object: LimitRange): FieldError[] {
  const types = new Set<string>()
  return [
    ...validateKubeFinalizers(object.metadata),
    ...each(object.spec?.limits, field('spec', 'limits'), (limit, at) => {
      const type = limit.type ?? ''
      const errors = validateLimitType(type, at.child('type'))
      if (types.has(type)) errors.push(duplicate(at.child('type'), type))
      types.add(type)
      return [...errors, ...validateResourceNames(limit, at), ...errorsOf(names(limit), (name) => validateBounds(limit, name, at))]
    }),
  ]
}

function validateLimitType(type: string, path: FieldPath): FieldError[] {
  const errors = validateString(type, path, isQualifiedName)
  if (errors.length > 0 || type.includes('/') || ['Pod', 'Container', 'PersistentVolumeClaim'].includes(type)) return errors
  return [invalid(path, type, 'must be a standard limit type or fully qualified')]
}

const parts = ['max', 'min', 'default', 'defaultRequest', 'maxLimitRequestRatio'] as const
type Part = (typeof parts)[number]
/** Limits of type Pod have no default or defaultRequest. */
const partsOf = ({ type }: LimitRangeItem): readonly Part[] =>
  type === 'Pod' ? parts.filter((part) => !part.startsWith('default')) : parts
const names = (limit: LimitRangeItem): string[] => [...new Set(partsOf(limit).flatMap((part) => Object.keys(limit[part] ?? {})))].sort()

function validateResourceNames(limit: LimitRangeItem, path: FieldPath): FieldError[] {
  const name = limit.type === 'Pod' || limit.type === 'Container' ? validateContainerResourceName : validateResourceName
  return parts.flatMap((part) => {
    const list = limit[part]
    const errors = []
    if (limit.type === 'PersistentVolumeClaim' && part === 'maxLimitRequestRatio' && !limit.min?.['storage'] && !limit.max?.['storage'])
      errors.push(required(path.child('limits'), 'either minimum or maximum storage value is required, but neither was provided'))
    if (partsOf(limit).includes(part))
      return [...errors, ...errorsOf(entriesOf(list), ([resource]) => name(resource, path.child(part).key(resource)))]
    return Object.keys(list ?? {}).length > 0 ? [forbiddenField(path.child(part), "may not be specified when `type` is 'Pod'")] : []
  })
}

/** Compares each pair of bounds of one resource, in upstream's order. */
function validateBounds(limit: LimitRangeItem, name: string, path: FieldPath): FieldError[] {
  const amountOf = (part: Part): Quantity | undefined => {
    const text = partsOf(limit).includes(part) ? getOwn(limit[part], name) : undefined
    return text === undefined ? undefined : quantityOf(text)
  }
  const [max, min, defaultLimit, request, ratio] = parts.map(amountOf)
  const errors: FieldError[] = []
  const checkOrder = (
    low: Quantity | undefined,
    high: Quantity | undefined,
    part: Part,
    shown: Quantity | undefined,
    labels: readonly [string, string],
  ): void => {
    if (low && high && low.cmp(high) > 0)
      errors.push(
        invalid(path.child(part).key(name), String(shown), `${labels[0]} value ${low} is greater than ${labels[1]} value ${high}`),
      )
  }
  checkOrder(min, max, 'min', min, ['min', 'max'])
  checkOrder(min, request, 'defaultRequest', request, ['min', 'default request'])
  checkOrder(request, max, 'defaultRequest', request, ['default request', 'max'])
  checkOrder(request, defaultLimit, 'defaultRequest', request, ['default request', 'default limit'])
  checkOrder(min, defaultLimit, 'default', min, ['min', 'default'])
  checkOrder(defaultLimit, max, 'default', max, ['default', 'max'])
  const at = path.child('maxLimitRequestRatio').key(name)
  if (ratio && ratio.cmp(Quantity.of(1)) < 0) errors.push(invalid(at, String(ratio), `ratio ${ratio} is less than 1`))
  if (ratio && min && max) {
    // Upstream rounds up to whole units if one of the amounts overflows as milli-units.
    const overflows = [ratio, min, max].some((one) => one.toNumber() >= 2 ** 63 / 1000)
    const highest = overflows ? Math.ceil(max.toNumber()) / Math.ceil(min.toNumber()) : max.toNumber() / min.toNumber()
    if (ratio.toNumber() > highest)
      errors.push(invalid(at, String(ratio), `ratio ${ratio} is greater than max/min = ${highest.toFixed(6)}`))
  }
  if (!isOvercommitAllowed(name) && defaultLimit && request && !defaultLimit.equals(request))
    errors.push(
      invalid(
        path.child('defaultRequest').key(name),
        String(request),
        `default value ${defaultLimit} must equal to defaultRequest value ${request} in ${name}`,
      ),
    )
  return errors
}
