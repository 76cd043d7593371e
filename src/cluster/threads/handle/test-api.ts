/** Assembles the test API of a cluster that has started. */

import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { ManifestSource } from '../../config/manifest-source.js'
import { kwokObstacle } from '../topology/kwok.js'
import { replicaNames } from '../topology/topology.js'
import { type ApplyOptions, applyObjects, deleteObjects, readWithin } from './apply.js'
import { createClusterClient } from './client.js'
import { createClusterClock } from './clock.js'
import { configureNodes } from './configure-nodes.js'
import { Connection } from './connection.js'
import { describeCluster } from './diagnostics.js'
import { withCheckedTestApi } from './drivers/check-calls.js'
import { InjectedFaults } from './injected-faults.js'
import { Keyspace } from './keyspace.js'
import type { AnyRef, Unstructured } from './kinds.js'
import { KwokNodes } from './kwok-nodes.js'
import type { ClusterMask } from './masked-calls.js'
import { NodePool } from './node-pool.js'
import { applyNodeSizes } from './node-sizes.js'
import { createNodes, type Parts } from './nodes.js'
import type { CallOptions } from './options.js'
import type { ClusterParts } from './parts.js'
import { createPods } from './pods.js'
import { Checkpoints } from './reset/checkpoints.js'
import { settled, trySettling } from './settle.js'
import type { TestApi } from './types.js'
import { type WaitCondition, waitFor } from './wait.js'
import { type SelectorWaitOptions, waitForSelected } from './wait-selected.js'
import { why } from './why.js'

/** The members that need sockets, certificates or add-ons. */
export type MachineApi = Pick<TestApi, 'tokens' | 'cloud' | 'kubeconfigFor' | 'logs' | 'webhooks'>

/** What the other members are built from. */
export interface ApiParts extends Parts {
  apply(objects: readonly Unstructured[], options: ApplyOptions): Promise<Unstructured[]>
}

/** Also finishes the start: resumes added nodes, applies `manifests` and saves the default checkpoint. */
export async function createTestApi(
  cluster: ClusterParts,
  manifests: readonly Unstructured[],
  mask: ClusterMask,
  createMachineApi: (parts: ApiParts) => Promise<MachineApi>,
): Promise<TestApi & Pick<ClusterParts, 'chaos'>> {
  const { settings, supervisor } = cluster
  const connection = new Connection(cluster)
  const keyspace = new Keyspace(connection, replicaNames(settings.replicas))
  const pool = new NodePool(cluster)
  const faults = new InjectedFaults(cluster.chaos, connection)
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

  const atStart = { timeoutMs: cluster.startTimeoutMs }
  await pool.resume()
  await connection.call('size the nodes', atStart, (signal) => applyNodeSizes(cluster, connection, pool, signal))
  await connection.call('label and taint the nodes', atStart, (signal) => configureNodes(cluster, connection, signal))
  const machineApi = await createMachineApi({ connection, pool, settings, clock, apply })
  cluster.nodeControl.usePool(pool)
  if (!kwokObstacle(settings)) await connection.call('start the kwok nodes', atStart, () => new KwokNodes(connection, pool).start())
  await apply(manifests, atStart)
  await connection.call('save the initial checkpoint', atStart, (signal) => checkpoints.saveInitial(manifests.length > 0, signal))
  return withCheckedTestApi<TestApi & Pick<ClusterParts, 'chaos'>>({
    ...machineApi,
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
    diagnostics: () => describeCluster(connection, supervisor, cluster.journal.crashes.list(), (timeoutMs) => mask.catchUp(timeoutMs)),
  })
}
