/** Assembles the test API of a cluster that has started. */

import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { ManifestSource } from '../../config/manifest-source.js'
import { startHub } from '../federation.js'
import type { Started } from '../lifecycle.js'
import { kwokObstacle } from '../topology/kwok.js'
import { replicaNames } from '../topology/topology.js'
import { type ApplyOptions, applyObjects, deleteObjects, readWithin } from './apply.js'
import { createClusterClient } from './client.js'
import { createClusterClock } from './clock.js'
import { createCloud } from './cloud.js'
import { configureNodes } from './configure-nodes.js'
import { Connection } from './connection.js'
import { kubeconfigFor } from './credentials.js'
import { describeCluster } from './diagnostics.js'
import { withCheckedTestApi } from './drivers/check-calls.js'
import { readManifests } from './drivers/manifests.js'
import { InjectedFaults } from './injected-faults.js'
import { Keyspace } from './keyspace.js'
import type { AnyRef, Unstructured } from './kinds.js'
import { KwokNodes } from './kwok-nodes.js'
import type { ClusterMask } from './masked-calls.js'
import { NodePool } from './node-pool.js'
import { applyNodeSizes } from './node-sizes.js'
import { createNodes } from './nodes.js'
import type { CallOptions } from './options.js'
import { createPods } from './pods.js'
import { Checkpoints } from './reset/checkpoints.js'
import { settled, trySettling } from './settle.js'
import type { TestApi } from './types.js'
import { type WaitCondition, waitFor } from './wait.js'
import { type SelectorWaitOptions, waitForSelected } from './wait-selected.js'
import { createWebhooks } from './webhooks.js'
import { why } from './why.js'

/** Also finishes the start: resumes added nodes, applies `manifests` and saves the default checkpoint. */
export async function createTestApi(
  cluster: Started,
  manifests: readonly Unstructured[],
  mask: ClusterMask,
): Promise<TestApi & Pick<Started, 'chaos'>> {
  const { settings, supervisor } = cluster
  const connection = new Connection(cluster)
  const keyspace = new Keyspace(connection, replicaNames(settings.replicas))
  const pool = new NodePool(cluster)
  const faults = new InjectedFaults(cluster.chaos, connection.mapper)
  const checkpoints = new Checkpoints({ cluster, connection, keyspace, pool }, faults)
  const clock = createClusterClock(connection, cluster.time, (signal) => {
    checkpoints.clockAdvanced()
    return trySettling(cluster, connection, { caller: 'clock.advance()', kinds: ['cache', 'work'], signal })
  })
  const hasAccounts = supervisor.names().includes('serviceaccount-controller')
  const apply = (objects: readonly Unstructured[], options: ApplyOptions) =>
    applyObjects(connection, objects, options, hasAccounts).catch((error: unknown) => {
      // The error can quote a Secret that was refused, or that was still to be applied.
      for (const object of objects) cluster.secrets.learn(object as KubeObject)
      throw error
    })
  const read = (source: ManifestSource, options: CallOptions) => readWithin(connection, source, options)
  const tokens = () => import('./tokens.js')

  const atStart = { timeoutMs: cluster.startTimeoutMs }
  await pool.resume()
  await connection.call('size the nodes', atStart, (signal) => applyNodeSizes(cluster, connection, pool, signal))
  await connection.call('label and taint the nodes', atStart, (signal) => configureNodes(cluster, connection, signal))
  const cloud = await createCloud(cluster, { connection, pool, settings, clock })
  cluster.nodeControl.usePool(pool)
  if (!kwokObstacle(settings)) await connection.call('start the kwok nodes', atStart, () => new KwokNodes(connection, pool).start())
  if (cluster.options.federation) await startHub(cluster, async (objects) => apply(await readManifests(objects), atStart))
  await apply(manifests, atStart)
  await connection.call('save the initial checkpoint', atStart, (signal) => checkpoints.saveInitial(manifests.length > 0, signal))
  return withCheckedTestApi<TestApi & Pick<Started, 'chaos'>>({
    apply: (async (source, options = {}) => apply(await read(source, options), options)) as TestApi['apply'],
    delete: async (source, options = {}) => deleteObjects(connection, await read(source, options), options),
    waitFor: ((ref: AnyRef, condition: WaitCondition<unknown>, options?: Partial<SelectorWaitOptions>) =>
      typeof options?.labelSelector === 'string'
        ? waitForSelected(connection, ref, condition, { ...options, labelSelector: options.labelSelector })
        : waitFor(connection, ref, condition, options)) as TestApi['waitFor'],
    why: (ref, options) => why(connection, ref, options),
    client: createClusterClient(connection),
    settled: (options) => settled(cluster, connection, options),
    checkpoint: (options) => checkpoints.take(options),
    reset: (checkpoint, options) => checkpoints.reset(checkpoint, options),
    clock,
    chaos: faults.chaos,
    nodes: createNodes({ connection, pool, settings, clock }),
    pods: createPods(connection, settings.runtime, (uid) => checkpoints.podChanged(uid)),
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
    diagnostics: () => describeCluster(connection, supervisor, cluster.journal.crashes.list(), (timeoutMs) => mask.catchUp(timeoutMs)),
  })
}
