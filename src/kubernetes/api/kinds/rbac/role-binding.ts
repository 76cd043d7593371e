/** RoleBinding and ClusterRoleBinding: pkg/registry/rbac/rolebinding and the defaults of rbac.authorization.k8s.io/v1. */
import type { Strategy } from '../../kind.js'
import { roleBindingRow } from '../../printers/access.js'
import { tablePrinter } from '../../printers/cells.js'
import type { ClusterRoleBinding, RoleBinding } from '../../types/rbac-v1.js'
import {
  validateClusterRoleBinding,
  validateClusterRoleBindingUpdate,
  validateRoleBinding,
  validateRoleBindingUpdate,
} from '../../validation/rbac/role-binding.js'

const rbacGroup = 'rbac.authorization.k8s.io'

export const roleBindingStrategy: Strategy<RoleBinding> = {
  applyDefaults,
  validate: validateRoleBinding,
  validateUpdate: validateRoleBindingUpdate,
  nameRule: 'path-segment',
  allowCreateOnUpdate: true,
  ...tablePrinter('RoleBinding', roleBindingRow),
}

export const clusterRoleBindingStrategy: Strategy<ClusterRoleBinding> = {
  applyDefaults,
  validate: validateClusterRoleBinding,
  validateUpdate: validateClusterRoleBindingUpdate,
  nameRule: 'path-segment',
  allowCreateOnUpdate: true,
  ...tablePrinter('ClusterRoleBinding', roleBindingRow),
}

function applyDefaults({ roleRef, subjects }: RoleBinding): void {
  if (roleRef) roleRef.apiGroup ||= rbacGroup
  for (const subject of subjects ?? [])
    if (!subject.apiGroup && (subject.kind === 'User' || subject.kind === 'Group')) subject.apiGroup = rbacGroup
}
