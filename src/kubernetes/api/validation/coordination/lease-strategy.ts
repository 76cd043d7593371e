/** Validates the leader election strategy of a Lease or LeaseCandidate: a built-in name, or a domain-prefixed one. */
import { oneOf, validateString } from '../checks.js'
import type { FieldError, FieldPath } from '../field-path.js'
import { isQualifiedName } from '../names.js'

export const oldestEmulationVersion = 'OldestEmulationVersion'

/** Like upstream's ValidateCoordinatedLeaseStrategy, it repeats "strategy" in the error path. */
export function validateLeaseStrategy(strategy: string, path: FieldPath): FieldError[] {
  const at = path.child('strategy')
  return strategy.includes('/') ? validateString(strategy, at, isQualifiedName) : oneOf(strategy, at, [oldestEmulationVersion])
}
