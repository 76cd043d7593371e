/** Validates RoleBindings and ClusterRoleBindings. roleRef is immutable. */
import type { RoleBinding, Subject } from '../../types/rbac-v1.js'
import { dnsSubdomain, each, oneOf, requiredString, same, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { type FieldError, type FieldPath, field, invalid, notSupported, required } from '../field-path.js'
import { isPathSegmentName } from '../names.js'

const group = 'rbac.authorization.k8s.io'
const roleRef = field('roleRef')

export const validateRoleBinding = (object: RoleBinding): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateBinding(object, true),
]
export const validateClusterRoleBinding = (object: RoleBinding): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateBinding(object, false),
]
export const validateRoleBindingUpdate = (object: RoleBinding, old: RoleBinding): FieldError[] => validateUpdate(object, old, true)
export const validateClusterRoleBindingUpdate = (object: RoleBinding, old: RoleBinding): FieldError[] => validateUpdate(object, old, false)

function validateUpdate(object: RoleBinding, old: RoleBinding, namespaced: boolean): FieldError[] {
  const [current, previous] = [object, old].map((item) => item.roleRef)
  const reported = { APIGroup: current?.apiGroup ?? '', Kind: current?.kind ?? '', Name: current?.name ?? '' }
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateFullMetadata(object.metadata, { namespaced, nameRule: 'path-segment' }),
    ...validateBinding(object, namespaced),
    ...(same(current, previous) ? [] : [invalid(roleRef, reported, 'cannot change roleRef')]),
  ]
}

function validateBinding({ roleRef: ref, subjects }: RoleBinding, namespaced: boolean): FieldError[] {
  return [
    ...oneOf(ref?.apiGroup, roleRef.child('apiGroup'), [group]),
    ...oneOf(ref?.kind, roleRef.child('kind'), namespaced ? ['Role', 'ClusterRole'] : ['ClusterRole']),
    ...requiredString(ref?.name, roleRef.child('name'), isPathSegmentName),
    ...each(subjects, field('subjects'), (item, at) => validateSubject(item, at, namespaced)),
  ]
}

function validateSubject({ kind = '', name, apiGroup = '', namespace }: Subject, path: FieldPath, namespaced: boolean): FieldError[] {
  const errors: FieldError[] = name ? [] : [required(path.child('name'))]
  switch (kind) {
    case 'ServiceAccount':
      if (name) errors.push(...dnsSubdomain(name, path.child('name')))
      if (apiGroup) errors.push(notSupported(path.child('apiGroup'), apiGroup, ['']))
      return namespaced || namespace ? errors : [...errors, required(path.child('namespace'))]
    case 'User':
    case 'Group':
      return [...errors, ...oneOf(apiGroup, path.child('apiGroup'), [group])]
    default:
      return [...errors, notSupported(path.child('kind'), kind, ['ServiceAccount', 'User', 'Group'])]
  }
}
