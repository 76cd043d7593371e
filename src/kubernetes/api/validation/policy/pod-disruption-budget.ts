/** Validates PodDisruptionBudgets. */
import { validateLabelSelector } from '../../meta/labels.js'
import type { PodDisruptionBudget } from '../../types/policy-v1.js'
import { nonNegative, oneOf } from '../checks.js'
import { validateConditions } from '../conditions.js'
import { type FieldError, field, invalid } from '../field-path.js'
import { validateAtMost100Percent, validateIntOrPercent } from '../int-or-percent.js'

/** Used for both creates and updates. */
export function validatePodDisruptionBudget(object: PodDisruptionBudget): FieldError[] {
  const { minAvailable, maxUnavailable, selector, unhealthyPodEvictionPolicy: policy } = object.spec ?? {}
  const path = field('spec')
  const reported = {
    MinAvailable: minAvailable ?? null,
    Selector: selector ?? null,
    MaxUnavailable: maxUnavailable ?? null,
    UnhealthyPodEvictionPolicy: policy ?? null,
  }
  const errors: FieldError[] = []
  if (minAvailable !== undefined && maxUnavailable !== undefined)
    errors.push(invalid(path, reported, 'minAvailable and maxUnavailable cannot be both set'))
  for (const [name, value] of Object.entries({ minAvailable, maxUnavailable }))
    if (value !== undefined)
      errors.push(...validateIntOrPercent(value, path.child(name)), ...validateAtMost100Percent(value, path.child(name)))
  errors.push(...validateLabelSelector(selector, path.child('selector')))
  return policy === undefined
    ? errors
    : [...errors, ...oneOf(policy, path.child('unhealthyPodEvictionPolicy'), ['AlwaysAllow', 'IfHealthyBudget'])]
}

const counts = ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'] as const

export function validatePodDisruptionBudgetStatusUpdate(object: PodDisruptionBudget): FieldError[] {
  const { status } = object
  const path = field('status')
  return [
    ...validateConditions(status?.conditions, path.child('conditions')),
    ...counts.flatMap((name) => nonNegative(status?.[name], path.child(name))),
  ]
}
