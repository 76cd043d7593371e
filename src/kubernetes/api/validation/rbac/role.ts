/** Validates Roles and ClusterRoles. Admission checks for privilege escalation. */
import { validateLabelSelector } from '../../meta/labels.js'
import type { ClusterRole, PolicyRule, Role } from '../../types/rbac-v1.js'
import { each, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { type FieldError, type FieldPath, field, invalid, required } from '../field-path.js'
import { queryOf } from '../selectors.js'

export const validateRole = (object: Role): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...each(object.rules, field('rules'), (rule, at) => validatePolicyRule(rule, at, true)),
]

export const validateRoleUpdate = (object: Role): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateFullMetadata(object.metadata, { namespaced: true, nameRule: 'path-segment' }),
  ...each(object.rules, field('rules'), (rule, at) => validatePolicyRule(rule, at, true)),
]

export const validateClusterRole = (object: ClusterRole): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateClusterRoleFields(object),
]

export const validateClusterRoleUpdate = (object: ClusterRole): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateFullMetadata(object.metadata, { namespaced: false, nameRule: 'path-segment' }),
  ...validateClusterRoleFields(object),
]

function validateClusterRoleFields(object: ClusterRole): FieldError[] {
  const errors = each(object.rules, field('rules'), (rule, at) => validatePolicyRule(rule, at, false))
  const { aggregationRule } = object
  if (!aggregationRule) return errors
  const path = field('aggregationRule', 'clusterRoleSelectors')
  const selectors = aggregationRule.clusterRoleSelectors ?? []
  if (selectors.length === 0) errors.push(required(path, 'at least one clusterRoleSelector required if aggregationRule is non-nil'))
  return [
    ...errors,
    ...each(selectors, path, (selector, at) => [
      ...validateLabelSelector(selector, at),
      ...(queryOf(selector) === undefined ? [invalid(at, null, 'invalid label selector.')] : []),
    ]),
  ]
}

function validatePolicyRule(rule: PolicyRule, path: FieldPath, namespaced: boolean): FieldError[] {
  const { verbs = [], nonResourceURLs: urls = [], apiGroups = [], resources = [], resourceNames = [] } = rule
  const errors: FieldError[] = verbs.length === 0 ? [required(path.child('verbs'), 'verbs must contain at least one value')] : []
  const at = path.child('nonResourceURLs')
  if (urls.length > 0) {
    if (namespaced) errors.push(invalid(at, urls, 'namespaced rules cannot apply to non-resource URLs'))
    if (apiGroups.length + resources.length + resourceNames.length > 0)
      errors.push(invalid(at, urls, 'rules cannot apply to both regular resources and non-resource URLs'))
    return errors
  }
  if (apiGroups.length === 0) errors.push(required(path.child('apiGroups'), 'resource rules must supply at least one api group'))
  if (resources.length === 0) errors.push(required(path.child('resources'), 'resource rules must supply at least one resource'))
  return errors
}
