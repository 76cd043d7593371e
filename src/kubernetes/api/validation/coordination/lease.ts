/** Validates Leases. */
import type { Lease } from '../../types/coordination-v1.js'
import { type FieldError, field, forbiddenField, invalid } from '../field-path.js'
import { validateLeaseStrategy } from './lease-strategy.js'

/** Used for both creates and updates. */
export function validateLease(object: Lease): FieldError[] {
  const { leaseDurationSeconds: seconds, leaseTransitions: transitions, strategy, preferredHolder } = object.spec ?? {}
  const path = field('spec')
  const errors: FieldError[] = []
  if (seconds !== undefined && seconds <= 0) errors.push(invalid(path.child('leaseDurationSeconds'), seconds, 'must be greater than 0'))
  if (transitions !== undefined && transitions < 0)
    errors.push(invalid(path.child('leaseTransitions'), transitions, 'must be greater than or equal to 0'))
  if (strategy !== undefined) errors.push(...validateLeaseStrategy(strategy, path.child('strategy')))
  if (preferredHolder && !strategy)
    errors.push(forbiddenField(path.child('preferredHolder'), 'may only be specified if `strategy` is defined'))
  return errors
}
