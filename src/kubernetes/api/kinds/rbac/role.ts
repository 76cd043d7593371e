/** Role and ClusterRole: pkg/registry/rbac/role and clusterrole. Any valid path segment is a valid name. */
import type { Strategy } from '../../kind.js'
import type { ClusterRole, Role } from '../../types/rbac-v1.js'
import { validateClusterRole, validateClusterRoleUpdate, validateRole, validateRoleUpdate } from '../../validation/rbac/role.js'

export const roleStrategy: Strategy<Role> = {
  validate: validateRole,
  validateUpdate: validateRoleUpdate,
  nameRule: 'path-segment',
  allowCreateOnUpdate: true,
}

export const clusterRoleStrategy: Strategy<ClusterRole> = {
  validate: validateClusterRole,
  validateUpdate: validateClusterRoleUpdate,
  nameRule: 'path-segment',
  allowCreateOnUpdate: true,
}
