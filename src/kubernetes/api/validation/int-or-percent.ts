/** Validates IntOrString fields that hold a count or a percentage, such as maxUnavailable and maxSurge. */
import type { IntOrString } from '../meta/int-or-string.js'
import { nonNegative } from './checks.js'
import { type FieldError, type FieldPath, invalid } from './field-path.js'
import { isPercent } from './names.js'

/** Upstream's ValidatePositiveIntOrPercent, which also accepts zero. */
export function validateIntOrPercent(value: IntOrString | undefined, path: FieldPath): FieldError[] {
  if (typeof value !== 'string') return nonNegative(value, path)
  return isPercent(value).map((text) => invalid(path, value, text))
}

const percentOf = (value: IntOrString | undefined): number | undefined =>
  typeof value === 'string' && isPercent(value).length === 0 ? Number(value.slice(0, -1)) : undefined

export const validateAtMost100Percent = (value: IntOrString | undefined, path: FieldPath): FieldError[] =>
  (percentOf(value) ?? 0) > 100 ? [invalid(path, value, 'must not be greater than 100%')] : []

/** Returns the count or the percentage as a number, or 0 if the value is neither. */
export function intOrPercentValue(value: IntOrString | undefined): number {
  const percent = percentOf(value)
  if (percent !== undefined) return percent
  return typeof value === 'number' ? value : /^[+-]?\d+$/.test(value ?? '') ? Number(value) : 0
}
