/** Validates a PodGroup's schedulingPolicy, basic or gang (scheduling.k8s.io/v1alpha2), with the messages of upstream's validation-gen. */
import type { PodGroupSchedulingPolicy } from '../../types/scheduling-v1alpha2.js'
import { type FieldError, type FieldPath, invalid, required } from '../field-path.js'

/** validation-gen's error for a changed immutable field, which shows null as the value. */
export const immutableField = (path: FieldPath): FieldError => invalid(path, null, 'field is immutable')

/** Requires exactly one of the members to be set. */
export function validateUnion(object: object | undefined, path: FieldPath, members: readonly string[]): FieldError[] {
  const all = members.map((name) => `\`${name}\``).join(', ')
  const given = members.filter((name) => (object as Readonly<Record<string, unknown>> | undefined)?.[name] !== undefined)
  if (given.length === 0) return [invalid(path, '', `must specify one of: ${all}`)]
  return given.length === 1 ? [] : [invalid(path, `{${given.join(', ')}}`, `must specify exactly one of: ${all}`)]
}

export function validateSchedulingPolicy(policy: PodGroupSchedulingPolicy | undefined, path: FieldPath): FieldError[] {
  const errors = validateUnion(policy, path, ['basic', 'gang'])
  const at = path.child('gang', 'minCount')
  if (!policy?.gang) return errors
  const { minCount } = policy.gang
  if (!minCount) return [...errors, required(at)]
  return minCount < 1 ? [...errors, invalid(at, minCount, 'must be greater than or equal to 1')] : errors
}
