/** Passes a cluster from one test file to the next in the same worker. At most one is kept idle. */
import { exactJson } from '../api/codec/exact-json.js'
import type { Cluster, ClusterOptions } from '../index.js'

/** The global under which the Jest environment offers its WorkerClusters to the sandbox. */
export const workerClustersKey = Symbol.for('troupe.workerClusters')

export class WorkerClusters {
  /** The options of each as text; undefined for a cluster that cannot be shared. */
  readonly #inUse = new Map<Cluster, string | undefined>()
  #idle: { readonly cluster: Cluster; readonly key: string } | undefined
  #stopping: Promise<unknown> = Promise.resolve()

  async acquire(options: ClusterOptions): Promise<Cluster> {
    // A callback or signal belongs to one test file.
    const key = options.onLog || options.signal ? undefined : exactJson(options)
    let cluster = this.#idle?.key === key ? this.#idle?.cluster : undefined
    if (cluster) this.#idle = undefined
    await this.stopIdle()
    cluster ??= await (await import('../index.js')).createCluster(options)
    this.#inUse.set(cluster, key)
    return cluster
  }

  /** Resets the cluster and keeps it, if `keep` and it is healthy and has had no crash. Otherwise stops it. */
  async release(cluster: Cluster, keep: boolean): Promise<void> {
    const key = this.#inUse.get(cluster)
    this.#inUse.delete(cluster)
    if (!keep || key === undefined || cluster.state !== 'running') return cluster.stop()
    try {
      await cluster.reset()
    } catch {
      // The next file gets a new cluster.
      return cluster.stop()
    }
    if (cluster.crashes().length > 0) return cluster.stop()
    await this.stopIdle()
    this.#idle = { cluster, key }
  }

  async stopIdle(): Promise<void> {
    this.#stopping = Promise.all([this.#stopping, this.#idle?.cluster.stop()])
    this.#idle = undefined
    await this.#stopping
  }

  inUse(): Cluster[] {
    return [...this.#inUse.keys()]
  }
}
