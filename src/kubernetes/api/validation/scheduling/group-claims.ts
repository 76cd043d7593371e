/** Validates the ResourceClaims that all Pods of a PodGroup share, and their statuses. */
import type { PodGroupResourceClaim, PodGroupResourceClaimStatus } from '../../types/scheduling-v1alpha2.js'
import { each, requiredString, validateString } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, invalid, tooMany } from '../field-path.js'
import { isLongName, isShortName } from '../names.js'
import { validateUnion } from './scheduling-policy.js'

const claimsMax = 4
const references = ['resourceClaimName', 'resourceClaimTemplateName'] as const

export const validateGroupClaims = (claims: readonly PodGroupResourceClaim[] | undefined, path: FieldPath): FieldError[] =>
  validateNamedList(claims, path, (claim, at) => [
    ...validateUnion(claim, at, references),
    ...requiredString(claim.name, at.child('name'), isShortName),
    ...references.flatMap((name) => (claim[name] === undefined ? [] : validateString(claim[name], at.child(name), isLongName))),
  ])

export const validateGroupClaimStatuses = (
  statuses: readonly PodGroupResourceClaimStatus[] | undefined,
  claims: readonly PodGroupResourceClaim[] = [],
  path: FieldPath,
): FieldError[] => [
  ...each(statuses, path, ({ name = '' }, at) =>
    claims.some((claim) => claim.name === name)
      ? []
      : [invalid(at.child('name'), name, 'must match the name of an entry in `spec.resourceClaims`')],
  ),
  ...validateNamedList(statuses, path, ({ resourceClaimName: name }, at) =>
    name === undefined ? [] : validateString(name, at.child('resourceClaimName'), isLongName),
  ),
]

export const validateClaimsCount = (claims: readonly unknown[] = [], path: FieldPath): FieldError[] =>
  claims.length > claimsMax ? [tooMany(path, claims.length, claimsMax)] : []

/** Checks a list's length and that its names are unique, and validates each item. */
function validateNamedList<T extends { readonly name: string }>(
  items: readonly T[] = [],
  path: FieldPath,
  check: (item: T, path: FieldPath) => FieldError[],
): FieldError[] {
  const errors = validateClaimsCount(items, path)
  if (errors.length > 0) return errors
  const names = items.map(({ name }) => name)
  return [...each(items, path, (item, at, i) => (names.indexOf(item.name) < i ? [duplicate(at, item)] : [])), ...each(items, path, check)]
}
