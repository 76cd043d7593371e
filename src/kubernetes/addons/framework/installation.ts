/** An add-on's API objects. Its ClusterRole is written first and deleted last, so it records that the add-on is installed. */
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { Client } from '../../client/client.js'
import { clusterRoleBindings, clusterRoles } from '../../client/resources.js'
import { isAlreadyExists, isNotFound } from '../../client/status-error.js'
import { type AddonDefinition, type AddonObject, actorOf, addonLabel, type ClusterFacts } from './definition.js'

const rbac = 'rbac.authorization.k8s.io'
const roleOf = (addon: string): string => `troupe:addon:${addon}`

function objectsOf({ name, rules, objects = [] }: AddonDefinition): AddonObject[] {
  const common = { apiVersion: `${rbac}/v1`, metadata: { name: roleOf(name) } }
  const roleRef = { apiGroup: rbac, kind: 'ClusterRole', name: roleOf(name) }
  const subjects = [{ kind: 'ServiceAccount', namespace: 'kube-system', name: actorOf(name) }]
  return [
    { resource: clusterRoles, object: { ...common, kind: 'ClusterRole', rules } },
    { resource: clusterRoleBindings, object: { ...common, kind: 'ClusterRoleBinding', roleRef, subjects } },
    ...objects,
  ]
}

/** Installs the enabled add-ons of the catalog and uninstalls the others. Returns the new ones. It is safe to run again after a failure. */
export async function syncInstallation(
  client: Client,
  catalog: readonly AddonDefinition[],
  enabled: readonly string[],
  facts: ClusterFacts,
): Promise<string[]> {
  const { items: roles } = await client.list(clusterRoles, { labelSelector: addonLabel })
  await Promise.all(
    catalog.map(async (addon) => {
      const role = roles.find(({ metadata }) => metadata.name === roleOf(addon.name))
      if (!enabled.includes(addon.name)) return role && uninstall(client, addon)
      if (role && !semanticallyEqual(role.rules ?? [], addon.rules)) await client.update(clusterRoles, { ...role, rules: [...addon.rules] })
      await install(client, addon)
      await addon.install?.(client, facts)
    }),
  )
  return enabled.filter((name) => !roles.some(({ metadata }) => metadata.name === roleOf(name)))
}

/** Existing objects stay as they are, because the user may have edited them. */
async function install(client: Client, addon: AddonDefinition): Promise<void> {
  for (const { resource, object } of objectsOf(addon)) {
    const metadata = { ...object.metadata, labels: { ...object.metadata.labels, [addonLabel]: addon.name } }
    try {
      await client.create(resource, { ...object, metadata })
    } catch (error) {
      if (!isAlreadyExists(error)) throw error
    }
  }
}

async function uninstall(client: Client, addon: AddonDefinition): Promise<void> {
  await addon.uninstall?.(client)
  for (const { resource, object } of objectsOf(addon).reverse())
    try {
      const { metadata } = await client.get(resource, object.metadata.name)
      if (metadata.labels?.[addonLabel] === addon.name) await client.delete(resource, metadata.name)
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
}
