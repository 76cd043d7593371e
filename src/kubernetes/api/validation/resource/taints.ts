/** Validates device taints and tolerations, and the binding conditions that a device must meet before a Pod is bound. */
import { repeats } from '../../../../base/lists.js'
import type { DeviceTaint, DeviceToleration } from '../../types/resource-v1.js'
import { duplicates, each, oneOf, qualifiedName, requiredOneOf, validateString } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, invalid } from '../field-path.js'
import { isLabelValue } from '../names.js'
import { validateSlice } from './sized.js'

const effects = ['NoExecute', 'NoSchedule', 'None']
const operators = ['Equal', 'Exists']
const conditionsMax = 4

/** An unchanged effect is not validated again. */
export const validateDeviceTaint = ({ key, value, effect }: DeviceTaint, path: FieldPath, oldEffect?: string): FieldError[] => [
  ...qualifiedName(key, path.child('key')),
  ...(value ? validateString(value, path.child('value'), isLabelValue) : []),
  ...(effect === oldEffect ? [] : requiredOneOf(effect, path.child('effect'), effects)),
]

export function validateDeviceToleration({ key, operator, value = '', effect }: DeviceToleration, path: FieldPath): FieldError[] {
  const at = path.child('value')
  const errors = key ? qualifiedName(key, path.child('key')) : []
  if (operator === 'Equal') errors.push(...validateString(value, at, isLabelValue))
  else if (operator !== 'Exists') errors.push(...requiredOneOf(operator, path.child('operator'), operators))
  else if (value !== '') errors.push(invalid(at, value, 'must be empty for operator `Exists`'))
  return effect ? [...errors, ...oneOf(effect, path.child('effect'), effects)] : errors
}

interface BindingParameters {
  readonly bindingConditions?: readonly string[] | undefined
  readonly bindingFailureConditions?: readonly string[] | undefined
}

/** bindingConditions and bindingFailureConditions must be set together, without duplicates or overlap. */
export function validateBindingParameters(
  { bindingConditions: conditions, bindingFailureConditions: failureConditions }: BindingParameters,
  path: FieldPath,
): FieldError[] {
  const conditionsPath = path.child('bindingConditions')
  const failurePath = path.child('bindingFailureConditions')
  const binding = new Set(conditions)
  const isRepeatedFailure = repeats(failureConditions ?? [])
  const errors = [
    ...validateSlice(conditionsMax, conditions, conditionsPath, qualifiedName),
    ...validateSlice(conditionsMax, failureConditions, failurePath, qualifiedName),
    ...duplicates(conditions ?? [], conditionsPath),
    ...each(failureConditions, failurePath, (condition, at, i) => [
      ...(isRepeatedFailure[i] ? [duplicate(at, condition)] : []),
      ...(binding.has(condition) ? [invalid(at, condition, 'bindingFailureConditions must not overlap with bindingConditions')] : []),
    ]),
  ]
  if (!conditions?.length && failureConditions?.length)
    errors.push(invalid(conditionsPath, conditions, 'bindingConditions are required to use bindingFailureConditions'))
  if (!failureConditions?.length && conditions?.length)
    errors.push(invalid(failurePath, failureConditions, 'bindingFailureConditions are required to use bindingConditions'))
  return errors
}
