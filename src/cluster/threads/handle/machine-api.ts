/** The members of the test API that only a cluster on threads has. */
import { startHub } from '../federation.js'
import type { Started } from '../lifecycle.js'
import { createCloud } from './cloud.js'
import { kubeconfigFor } from './credentials.js'
import { readManifests } from './drivers/manifests.js'
import type { ApiParts, MachineApi } from './test-api.js'
import { createWebhooks } from './webhooks.js'

/** Also starts a federation's hub. */
export async function createMachineApi(cluster: Started, parts: ApiParts): Promise<MachineApi> {
  const { connection, clock, apply } = parts
  const tokens = () => import('./tokens.js')
  const cloud = await createCloud(cluster, parts)
  const atStart = { timeoutMs: cluster.startTimeoutMs }
  if (cluster.options.federation) await startHub(cluster, async (objects) => apply(await readManifests(objects), atStart))
  return {
    tokens: {
      create: async (options) => (await tokens()).createToken(connection, cluster, clock.now().getTime(), options),
      list: async (options) => (await tokens()).listTokens(connection, options),
      delete: async (token, options) => (await tokens()).deleteToken(connection, token, options),
    },
    cloud,
    // Queued, so that a reset in progress does not remove what it creates.
    kubeconfigFor: (identity, options = {}) =>
      connection.exclusive('create a kubeconfig', options, (signal) => kubeconfigFor(connection, cluster, identity, signal)),
    logs: {
      search: ({ signal, timeoutMs, ...query } = {}) =>
        connection.call('search the logs', { signal, timeoutMs }, async (own) =>
          (await import('./collected-logs.js')).searchLogs(cluster, query, own),
        ),
    },
    webhooks: createWebhooks(connection, cluster.environment, apply),
  }
}
