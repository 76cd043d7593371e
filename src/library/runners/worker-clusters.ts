/**
 * The clusters of one test worker. Each comes from the run's pool or starts here. One that started here is passed to the worker's next
 * file, if that inherits nothing. At most one is kept idle.
 */
import { leaseFromPool, withManifestsRead } from '../../cluster/threads/remote/pool-lease.js'
import type { Cluster, ClusterOptions } from '../index.js'
import { keyOf, Lease, resetToStart } from './lease.js'

/** The global under which the Jest environment offers its WorkerClusters to the sandbox. */
export const workerClustersKey = Symbol.for('troupe.workerClusters')

interface Entry {
  readonly cluster: Cluster
  readonly options: ClusterOptions
  /** The options as text; undefined for a cluster that cannot be shared. */
  readonly key: string | undefined
  /** Stops the cluster, or returns it to the pool. */
  dispose(): Promise<void>
}

export class WorkerClusters {
  readonly #inUse = new Map<Lease, Entry>()
  readonly #released = new Map<Lease, Entry>()
  readonly #waitsForFileEnd: boolean
  #idle: Entry | undefined
  #stopping: Promise<unknown> = Promise.resolve()

  /** With `waitsForFileEnd`, a released cluster can be used until recycle(). Jest runs a file's own afterAll hooks after ours. */
  constructor(waitsForFileEnd = false) {
    this.#waitsForFileEnd = waitsForFileEnd
  }

  async acquire(options: ClusterOptions, mayUsePool = true): Promise<Lease> {
    await this.recycle()
    const pooled = mayUsePool && (await leaseFromPool(options))
    if (!pooled) return this.#acquireOwn(await withManifestsRead(options))
    const lease = new Lease(pooled.cluster)
    // Only the handle leads to this cluster, but the objects of manifests change by themselves.
    lease.isPristine = options.manifests === undefined
    this.#inUse.set(lease, { ...pooled, options, key: undefined })
    return lease
  }

  async #acquireOwn(options: ClusterOptions): Promise<Lease> {
    const key = keyOf(options)
    const idle = this.#idle?.key === key && this.#idle?.cluster.crashes().length === 0 ? this.#idle : undefined
    if (idle) this.#idle = undefined
    await this.stopIdle()
    const cluster = idle?.cluster ?? (await (await import('../index.js')).createCluster(options))
    const lease = await Lease.next(cluster)
    this.#inUse.set(lease, { cluster, options, key, dispose: () => cluster.stop() })
    return lease
  }

  /** Without `keep`, the cluster is disposed of at once. */
  async release(lease: Lease, keep: boolean): Promise<void> {
    const entry = this.#inUse.get(lease)
    this.#inUse.delete(lease)
    if (!keep || !entry) return entry?.dispose()
    this.#released.set(lease, entry)
    if (!this.#waitsForFileEnd) await this.recycle()
  }

  /** Keeps a released cluster if a reset makes it as good as new. Otherwise stops it, and the next file gets a new one. */
  async recycle(): Promise<void> {
    for (const [lease, entry] of this.#released) {
      this.#released.delete(lease)
      const { cluster, options, key } = entry
      const isShareable = lease.end() && key !== undefined
      // The next cluster would find the objects in the same store.
      const isPersistent = Boolean(options.dataDir || options.store)
      const isClean = (isShareable || isPersistent) && (await resetToStart(cluster).catch(() => false))
      await (isShareable && isClean ? this.stopIdle() : entry.dispose())
      if (isShareable && isClean) this.#idle = entry
    }
  }

  async stopIdle(): Promise<void> {
    this.#stopping = Promise.all([this.#stopping, this.#idle?.cluster.stop()])
    this.#idle = undefined
    await this.#stopping
  }

  inUse(): Cluster[] {
    return [...this.#inUse.values()].map(({ cluster }) => cluster)
  }
}
