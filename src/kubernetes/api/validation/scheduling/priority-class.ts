/** Validates PriorityClasses. The highest values and the `system-` prefix are reserved. The value and preemption policy are immutable. */
import { getOwn } from '../../../../base/records.js'
import type { PriorityClass } from '../../types/scheduling-v1.js'
import { immutable, requiredOneOf, validateKubeFinalizers } from '../checks.js'
import { type FieldError, field, forbiddenField } from '../field-path.js'

const userValueMax = 1_000_000_000
const systemClasses: Readonly<Record<string, number>> = { 'system-node-critical': 2_000_001_000, 'system-cluster-critical': 2_000_000_000 }

export function validatePriorityClass(object: PriorityClass): FieldError[] {
  const { value = 0, globalDefault = false, preemptionPolicy } = object
  const name = object.metadata.name ?? ''
  const errors = validateKubeFinalizers(object.metadata)
  if (name.startsWith('system-')) {
    const message = systemError(name, value, globalDefault)
    const text = "priority class names with 'system-' prefix are reserved for system use only. error: "
    if (message !== undefined) errors.push(forbiddenField(field('metadata', 'name'), `${text}${message}`))
  } else if (value > userValueMax)
    errors.push(forbiddenField(field('value'), `maximum allowed value of a user defined priority is ${userValueMax}`))
  return preemptionPolicy === undefined
    ? errors
    : [...errors, ...requiredOneOf(preemptionPolicy, field('preemptionPolicy'), ['PreemptLowerPriority', 'Never'])]
}

function systemError(name: string, value: number, globalDefault: boolean): string | undefined {
  const expected = getOwn(systemClasses, name)
  if (expected === undefined) return `${name} is not a known system priority class`
  if (value !== expected) return `value of ${name} PriorityClass must be ${expected}`
  return globalDefault ? `globalDefault of ${name} PriorityClass must be false` : undefined
}

export function validatePriorityClassUpdate(object: PriorityClass, old: PriorityClass): FieldError[] {
  return [
    ...validateKubeFinalizers(object.metadata),
    ...((object.value ?? 0) === (old.value ?? 0) ? [] : [forbiddenField(field('value'), 'may not be changed in an update.')]),
    ...immutable(object.preemptionPolicy ?? null, old.preemptionPolicy ?? null, field('preemptionPolicy')),
  ]
}
