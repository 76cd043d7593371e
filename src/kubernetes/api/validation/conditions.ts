/** Validates a list of metav1.Condition: required fields, formats and unique types (ValidateConditions). */
import type { Condition } from '../types/meta-v1.js'
import { each, oneOf, qualifiedName, validateString } from './checks.js'
import { duplicate, type FieldError, type FieldPath, invalid, required, tooLong } from './field-path.js'
import { byteLength, regexError } from './names.js'

const reasonPattern = '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?'
const reasonBytesMax = 1024
const messageBytesMax = 32 * 1024
const isReason = (reason: string): string[] =>
  new RegExp(`^${reasonPattern}$`).test(reason)
    ? []
    : [
        regexError(
          "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', and must end with an alphanumeric character or '_'",
          reasonPattern,
          'my_name',
          'MY_NAME',
          'MyName',
          'ReasonA,ReasonB',
          'ReasonA:ReasonB',
        ),
      ]

export function validateConditions(list: readonly Condition[] | undefined, path: FieldPath): FieldError[] {
  const types = new Set<string>()
  return each(list, path, ({ type, status, observedGeneration, lastTransitionTime, reason = '', message = '' }, at) => {
    const errors: FieldError[] = []
    if (types.has(type)) errors.push(duplicate(at.child('type'), type))
    types.add(type)
    errors.push(...qualifiedName(type, at.child('type')), ...oneOf(status, at.child('status'), ['False', 'True', 'Unknown']))
    if ((observedGeneration ?? 0) < 0)
      errors.push(invalid(at.child('observedGeneration'), observedGeneration, 'must be greater than or equal to zero'))
    if (!lastTransitionTime) errors.push(required(at.child('lastTransitionTime')))
    if (reason === '') errors.push(required(at.child('reason')))
    else {
      errors.push(...validateString(reason, at.child('reason'), isReason))
      if (byteLength(reason) > reasonBytesMax) errors.push(tooLong(at.child('reason'), reasonBytesMax))
    }
    return byteLength(message) > messageBytesMax ? [...errors, tooLong(at.child('message'), messageBytesMax)] : errors
  })
}
