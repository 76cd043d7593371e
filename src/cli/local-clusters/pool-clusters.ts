/** The pool's clusters. A request never waits for another lease to end, so tests cannot deadlock. */
import { CodedError } from '../../base/errors.js'
import { type Cluster, type ClusterOptions, createCluster } from '../../library/index.js'
import { keyOf, resetToStart } from '../../library/runners/lease.js'

/** A cluster that no test has: starting, being reset, or ready. */
interface Spare {
  readonly key: string | undefined
  readonly cluster: Promise<Cluster | undefined>
  isReady: boolean
}

const sizeMin = 3

export class Clusters {
  /** The least recently used comes first. */
  readonly #spares: Spare[] = []
  readonly #all = new Map<Promise<Cluster>, AbortController>()
  readonly #starts = new WeakMap<Cluster, Promise<Cluster>>()
  readonly #size: number | undefined
  #leased = 0
  #leasedMax = 0
  #isClosed = false

  /** Spares are stopped while there are more than `size` clusters. Default: the most that were leased at once, and at least 3. */
  constructor(size: number | undefined) {
    this.#size = size
  }

  async take(options: ClusterOptions): Promise<Cluster> {
    this.#leasedMax = Math.max(this.#leasedMax, ++this.#leased)
    try {
      for (let spare = this.#takeSpare(options); spare; spare = this.#takeSpare(options)) {
        const cluster = await spare.cluster
        if (cluster?.state === 'running' && cluster.crashes().length === 0) return cluster
        await this.#stop(cluster)
      }
      await this.#trim()
      return await this.#start(options)
    } catch (error) {
      this.#leased--
      throw error
    }
  }

  /** Resets the cluster in the background, or replaces it if that would leave something behind. */
  giveBack(cluster: Cluster, options: ClusterOptions, isUndoable: boolean): void {
    this.#leased--
    const renew = async (): Promise<Cluster | undefined> => {
      if (isUndoable && (await resetToStart(cluster).catch(() => false))) return cluster
      await this.#stop(cluster)
      // The next take() starts one itself, and so gets the error.
      return this.#start(options).catch(() => undefined)
    }
    const spare: Spare = { key: keyOf(options), cluster: renew().finally(() => (spare.isReady = true)), isReady: false }
    this.#spares.push(spare)
    void this.#trim()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const cancel of this.#all.values()) cancel.abort()
    await Promise.allSettled([...this.#all.keys()].map(async (start) => (await start).stop()))
  }

  #takeSpare(options: ClusterOptions): Spare | undefined {
    const key = keyOf(options)
    const matching = this.#spares.filter((spare) => spare.key === key)
    const spare = matching.findLast(({ isReady }) => isReady) ?? matching[0]
    if (spare) this.#spares.splice(this.#spares.indexOf(spare), 1)
    return spare
  }

  async #trim(): Promise<void> {
    const excess = this.#spares.length + this.#leased - (this.#size ?? Math.max(sizeMin, this.#leasedMax))
    await Promise.all(this.#spares.splice(0, excess).map(async ({ cluster }) => this.#stop(await cluster)))
  }

  async #start(options: ClusterOptions): Promise<Cluster> {
    if (this.#isClosed) throw new CodedError('NotRunning', 'Cannot lease a cluster: the test run has ended')
    const cancel = new AbortController()
    const start = createCluster({ ...options, signal: cancel.signal })
    this.#all.set(start, cancel)
    start.catch(() => this.#all.delete(start))
    const cluster = await start
    this.#starts.set(cluster, start)
    return cluster
  }

  async #stop(cluster: Cluster | undefined): Promise<void> {
    const start = cluster && this.#starts.get(cluster)
    await cluster?.stop().catch((error: Error) => process.emitWarning(error))
    if (start) this.#all.delete(start)
  }
}
