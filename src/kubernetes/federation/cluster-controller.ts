/** Probes each member and keeps its Ready condition. It also creates and removes the member's execution space. */

import { asCheck } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { setCondition } from '../api/meta/conditions.js'
import { formatTime } from '../api/meta/time.js'
import { namespaces } from '../client/resources.js'
import type { ControllerKit, ReconcileResult } from '../controllers/framework/controller.js'
import { addFinalizer, removeFinalizer } from '../controllers/framework/finalizers.js'
import { type Connect, type Connection, Connections } from './connections.js'
import { clusterFinalizer, executionSpaceOf } from './names.js'
import { clusterIdOf, ensureNamespace, ignoreNotFound, isReady } from './objects.js'
import { clusters, type MemberCluster } from './resources.js'

const probeIntervalMsMax = 5000
const removalPollMs = 1000

export class ClusterController {
  readonly #kit: ControllerKit
  readonly #connections: Connections
  readonly #thresholdMs: number
  /** Since when a member's probes have contradicted its condition. */
  readonly #contradictedAt = new Map<string, number>()
  readonly #probed = new WeakSet<Connection>()

  constructor(kit: ControllerKit, connect: Connect, thresholdMs: number) {
    this.#kit = kit
    this.#thresholdMs = thresholdMs
    this.#connections = new Connections(kit, connect, ({ metadata }) => kit.queue.add(metadata.name))
  }

  async reconcile(name: string): Promise<ReconcileResult | undefined> {
    const kit = this.#kit
    const cluster = this.#connections.clusters.cache.get(name)
    if (!cluster) {
      this.#contradictedAt.delete(name)
      return undefined
    }
    const { deletionTimestamp, finalizers } = cluster.metadata
    const spaceName = executionSpaceOf(name)
    if (deletionTimestamp) {
      // The namespace goes once the execution controller has finalized its Works.
      const space = await kit.client.get(namespaces, spaceName).catch(ignoreNotFound)
      if (!space) {
        await removeFinalizer(kit, clusters, cluster, clusterFinalizer)
        return undefined
      }
      if (!space.metadata.deletionTimestamp) await kit.client.delete(namespaces, spaceName)
    } else if (finalizers?.includes(clusterFinalizer)) await ensureNamespace(kit.client, spaceName)
    else {
      await addFinalizer(kit, clusters, cluster, clusterFinalizer)
      return undefined
    }
    await this.#updateStatus(cluster)
    return {
      requeueAfterMs: Math.min(deletionTimestamp ? removalPollMs : probeIntervalMsMax, this.#thresholdMs / 3),
      purpose: deletionTimestamp ? undefined : asCheck(`probing cluster ${name}`, () => this.#contradictedAt.has(name)),
    }
  }

  /** The condition changes only after the threshold, in both directions, so a flapping member does not move replicas back and forth. */
  async #updateStatus(cluster: MemberCluster): Promise<void> {
    const { client, context } = this.#kit
    const { metadata, status } = cluster
    const startedAt = context.clock.monotonic()
    const { problem, kubernetesVersion = status?.kubernetesVersion, isFirst } = await this.#probe(cluster)
    if (isReady(cluster) !== (problem === undefined) && !isFirst) {
      const since = this.#contradictedAt.get(metadata.name) ?? startedAt
      this.#contradictedAt.set(metadata.name, since)
      if (context.clock.monotonic() - since < this.#thresholdMs) return
    }
    const ready =
      problem === undefined
        ? { status: 'True', reason: 'ClusterReady', message: 'The API server is ready' }
        : { status: 'False', reason: 'ClusterNotReady', message: problem }
    const conditions = setCondition(status?.conditions, { type: 'Ready', ...ready }, formatTime(context.clock.now()))
    // Not conditional on the cached version: a conflict would discard the probe.
    if (conditions !== status?.conditions || kubernetesVersion !== status.kubernetesVersion) {
      const written = await client.patch(
        clusters,
        metadata.name,
        'merge',
        { status: { kubernetesVersion, conditions } },
        { subresource: 'status' },
      )
      this.#kit.writes.wrote(metadata.name, this.#connections.clusters, written)
    }
    this.#contradictedAt.delete(metadata.name)
  }

  /** `isFirst`: a new address or new credentials worked at the first try, which counts at once. */
  async #probe(cluster: MemberCluster): Promise<{ problem?: string; kubernetesVersion?: string; isFirst?: boolean }> {
    try {
      const connection = this.#connections.to(cluster)
      const { client } = connection
      const isFirst = !this.#probed.has(connection)
      this.#probed.add(connection)
      await client.raw({ method: 'GET', path: '/readyz' })
      // Unlike /readyz, this needs valid credentials.
      const id = await clusterIdOf(client)
      if (cluster.spec.id && id !== cluster.spec.id) return { problem: `${cluster.spec.apiEndpoint} now serves a different cluster` }
      const { gitVersion } = (await client.raw({ method: 'GET', path: '/version' })) as { gitVersion: string }
      return { kubernetesVersion: gitVersion, isFirst }
    } catch (error) {
      return { problem: messageOf(error).slice(0, 1024) }
    }
  }
}
