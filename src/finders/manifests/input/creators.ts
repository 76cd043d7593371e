/** Finds the programs that the input's roles and bindings allow to create an object. */

import { stringsIn } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { RoleBinding } from '../../../kubernetes/api/types/rbac-v1.js'
import { groupOf, identityOf, isKind, isWorkload, itemsOf, podSpecOf } from '../objects.js'
import { needsOf } from '../references.js'

const rbac = 'rbac.authorization.k8s.io'

/**
 * Returns the workloads that have the right and can start without the object. A ServiceAccount with the right that no workload of the
 * input uses is returned as a stub, because a program outside the input may use it.
 */
export function creatorsOf(wanted: KubeObject, objects: readonly KubeObject[]): KubeObject[] {
  const roles = objects.filter((one) => allowsCreating(one, wanted))
  const accounts = roles.flatMap((role) => objects.flatMap((binding) => accountsBound(binding, role, wanted.metadata.namespace)))
  return accounts.flatMap((account) => {
    const users = objects.filter((one) => isWorkload(one) && runsAs(one, account))
    return users.length > 0 ? users.filter((one) => startsWithout(wanted, one)) : account
  })
}

function allowsCreating(role: KubeObject, wanted: KubeObject): boolean {
  const has = (list: unknown, item: string): boolean => stringsIn(list).some((one) => one === item || one === '*')
  const rules = groupOf(role) === rbac ? itemsOf(role['rules'] as Record<string, unknown>[]) : []
  return rules.some(
    ({ apiGroups, verbs, resources, resourceNames }) =>
      has(apiGroups, groupOf(wanted)) &&
      has(verbs, 'create') &&
      has(resources, `${wanted.kind.toLowerCase()}s`) &&
      (stringsIn(resourceNames).length === 0 || has(resourceNames, wanted.metadata.name)),
  )
}

/** The ServiceAccounts to which `binding` gives the role in the namespace. */
function accountsBound(binding: KubeObject, role: KubeObject, namespace: string | undefined): KubeObject[] {
  const isInScope =
    isKind(binding, `${rbac}/ClusterRoleBinding`) || (isKind(binding, `${rbac}/RoleBinding`) && binding.metadata.namespace === namespace)
  const { roleRef, subjects } = binding as Partial<RoleBinding>
  if (!isInScope || roleRef?.kind !== role.kind || roleRef.name !== role.metadata.name) return []
  if (role.kind === 'Role' && role.metadata.namespace !== namespace) return []
  return itemsOf(subjects).flatMap(({ kind, name, namespace: home }) =>
    kind === 'ServiceAccount' ? { apiVersion: 'v1', kind, metadata: { name, namespace: home || namespace || '' } } : [],
  )
}

function runsAs(workload: KubeObject, { metadata }: KubeObject): boolean {
  const { serviceAccountName, serviceAccount } = podSpecOf(workload)
  return workload.metadata.namespace === metadata.namespace && (serviceAccountName || serviceAccount || 'default') === metadata.name
}

/** A volume holds up the whole pod. A variable holds up only its container, and those that start after it. */
function startsWithout(wanted: KubeObject, workload: KubeObject): boolean {
  const fields = needsOf(workload).flatMap(({ object, field }) => (identityOf(object) === identityOf(wanted) ? field.join('.') : []))
  if (!fields.every((field) => /\.env(From)?\./.test(field))) return false
  const { initContainers, containers } = podSpecOf(workload)
  const first = itemsOf(initContainers).length > 0 ? ['.initContainers.0.'] : itemsOf(containers).map((_, i) => `.containers.${i}.`)
  return first.some((container) => !fields.some((field) => field.includes(container)))
}
