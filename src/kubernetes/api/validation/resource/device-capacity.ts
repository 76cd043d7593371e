/** Validates a device's capacity and its requestPolicy, which limits the amounts that claims sharing the device may request. */
import type { Quantity } from '../../meta/quantity.js'
import type { CapacityRequestPolicy, CapacityRequestPolicyRange, DeviceCapacity } from '../../types/resource-v1.js'
import { quantityOf } from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, forbiddenField, invalid, required } from '../field-path.js'
import { validateSet } from './sized.js'

const optionsMax = 10

/** `isShared` is the device's allowMultipleAllocations. */
export function validateDeviceCapacity({ value, requestPolicy: policy }: DeviceCapacity, path: FieldPath, isShared: boolean): FieldError[] {
  if (!policy) return []
  const at = path.child('requestPolicy')
  return isShared ? validateRequestPolicy(policy, quantityOf(value), at) : [forbiddenField(at, 'allowMultipleAllocations must be true')]
}

function validateRequestPolicy(policy: CapacityRequestPolicy, capacity: Quantity, path: FieldPath): FieldError[] {
  const { validValues: values, validRange: range, default: defaultValue } = policy
  if (values?.length && range)
    return [forbiddenField(path, 'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time')]
  const name = values?.length ? 'validValues' : range ? 'validRange' : undefined
  if (name === undefined) return []
  if (defaultValue === undefined) return [required(path.child('default'), `required when ${name} is defined`)]
  const at = path.child(name)
  return range
    ? validateValidRange(quantityOf(defaultValue), capacity, range, at)
    : validateValidValues(quantityOf(defaultValue), capacity, values ?? [], at)
}

function validateValidValues(defaultValue: Quantity, capacity: Quantity, values: readonly string[], path: FieldPath): FieldError[] {
  const options = values.map(quantityOf)
  const errors = errorsOf(options, (option, i) =>
    (options[i - 1]?.cmp(option) ?? 0) > 0 ? [invalid(path.index(i), String(option), 'values must be sorted in ascending order')] : [],
  )
  const tooLarge = `option is larger than capacity value: ${capacity}`
  errors.push(
    ...validateSet(optionsMax, options, path, {
      key: (option) => String(option.value()),
      check: (option, at) => (option.cmp(capacity) > 0 ? [invalid(at, String(option), tooLarge)] : []),
    }),
  )
  const isAmong = options.length <= optionsMax && options.some((option) => option.cmp(defaultValue) === 0)
  return isAmong ? errors : [...errors, invalid(path, String(defaultValue), 'default value is not valid according to the requestPolicy')]
}

function validateValidRange(defaultValue: Quantity, capacity: Quantity, range: CapacityRequestPolicyRange, path: FieldPath): FieldError[] {
  if (range.min === undefined) return [required(path.child('min'), 'required when validRange is defined')]
  const min = quantityOf(range.min)
  const max = range.max === undefined ? undefined : quantityOf(range.max)
  const errors: FieldError[] = []
  const reject = (name: string, value: Quantity, message: string): void =>
    void errors.push(invalid(path.child(name), String(value), message))
  if (min.cmp(capacity) > 0) reject('min', min, `min is larger than capacity value: ${capacity}`)
  if (defaultValue.cmp(min) < 0) reject('min', defaultValue, `default is less than min: ${min}`)
  if (max && min.cmp(max) > 0) reject('max', min, `min is larger than max: ${max}`)
  if (max && max.cmp(capacity) > 0) reject('max', max, `max is larger than capacity value: ${capacity}`)
  if (max && defaultValue.cmp(max) > 0) reject('max', defaultValue, `default is more than max: ${max}`)
  if (range.step === undefined) return errors
  const step = quantityOf(range.step)
  const first = min.add(step)
  if (first.cmp(capacity) > 0) reject('step', step, `one step ${first} is larger than capacity value: ${capacity}`)
  // Guards against a zero step, on which upstream panics.
  const isStep = (value: Quantity): boolean => step.value() !== 0n && (value.value() - min.value()) % step.value() === 0n
  for (const value of max ? [defaultValue, max] : [defaultValue])
    if (!isStep(value)) reject('step', value, `value is not a multiple of a given step (${step}) from (${min})`)
  return errors
}
