/** The system add-on shows Troupe's own actors as pods in kube-system. */
import { clusterRoleBindings } from '../../client/resources.js'
import type { AddonDefinition } from '../framework/definition.js'
import { adjustTriggers } from './dormancy.js'

/** workloads.ts is imported lazily, because the main thread loads every add-on's definition, even if the add-on is disabled. */
const workloads = () => import('./workloads.js')

export const systemAddon: AddonDefinition = {
  name: 'system',
  // The actor starts once it has its permissions, and stays active.
  triggers: [{ resource: clusterRoleBindings, select: { fieldSelector: 'metadata.name=troupe:addon:system' } }],
  rules: [
    { apiGroups: [''], resources: ['pods'], verbs: ['create', 'delete'] },
    { apiGroups: [''], resources: ['pods/status'], verbs: ['update'] },
    { apiGroups: [''], resources: ['nodes'], verbs: ['patch'] },
  ],
  adjustTriggers,
  config: ({ system }) => system,
  install: async (client, { system }) => (await workloads()).installWorkloads(client, system),
  uninstall: async (client) => (await workloads()).removeEverything(client),
}
