/** Passes a cluster from one test file to the next in the same worker, if the next one inherits nothing. At most one is kept idle. */
import { exactJson } from '../api/codec/exact-json.js'
import type { Cluster, ClusterOptions, JournalEntry } from '../index.js'
import { Lease } from './lease.js'

/** The global under which the Jest environment offers its WorkerClusters to the sandbox. */
export const workerClustersKey = Symbol.for('troupe.workerClusters')

interface Entry {
  readonly cluster: Cluster
  readonly options: ClusterOptions
  /** The options as text; undefined for a cluster that cannot be shared. */
  readonly key: string | undefined
  /** The time of the last journal entry of its start. */
  readonly startedAt: number
}

/** A callback or signal belongs to one test file. Add-ons keep logs, metrics and cloud state outside the API, and chaos objects can harm anything. */
function keyOf(options: ClusterOptions): string | undefined {
  const hasAddons = [options.addons || []].flat().some((name) => name !== 'none')
  return options.onLog || options.signal || hasAddons || options.chaos ? undefined : exactJson(options)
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

  async acquire(options: ClusterOptions): Promise<Lease> {
    await this.recycle()
    const key = keyOf(options)
    const idle = this.#idle?.key === key && this.#idle?.cluster.crashes().length === 0 ? this.#idle : undefined
    if (idle) this.#idle = undefined
    await this.stopIdle()
    const cluster = idle?.cluster ?? (await (await import('../index.js')).createCluster(options))
    const acquiredAt = await lastJournalTime(cluster)
    const startedAt = idle?.startedAt ?? acquiredAt
    const lease = new Lease(cluster, ({ at }: JournalEntry) => at > startedAt && at <= acquiredAt)
    this.#inUse.set(lease, { cluster, options, key, startedAt })
    return lease
  }

  /** Without `keep`, the cluster is stopped. */
  async release(lease: Lease, keep: boolean): Promise<void> {
    const entry = this.#inUse.get(lease)
    this.#inUse.delete(lease)
    if (!keep || !entry) return lease.cluster.stop()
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
      await (isShareable && isClean ? this.stopIdle() : cluster.stop())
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

/** Whether all actors are as they were. Something other than the test file can have restarted one. */
async function resetToStart(cluster: Cluster): Promise<boolean> {
  if (cluster.state !== 'running') return false
  await cluster.reset()
  return (await cluster.actors()).every(({ restarts }) => restarts === 0) && cluster.crashes().length === 0
}

async function lastJournalTime(cluster: Cluster): Promise<number> {
  let last = 0
  for await (const { at } of cluster.journal()) last = Math.max(last, at)
  return last
}
