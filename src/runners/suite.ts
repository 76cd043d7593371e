/** The hooks behind one useCluster() call. */
import { CodedError } from '../base/errors.js'
import type { Checkpoint, Cluster, ClusterOptions } from '../index.js'
import type { WorkerClusters } from './worker-clusters.js'

export interface UseClusterOptions extends ClusterOptions {
  /** Whether each test's changes are undone after it. Default true. Concurrent tests need false. */
  readonly reset?: boolean
}

export interface Suite {
  /** Stands for the cluster, which does not exist until beforeAll. */
  readonly cluster: Cluster
  /** Longer than the cluster's own timeouts, whose errors say more. */
  readonly hookTimeoutMs: number
  beforeAll(): Promise<void>
  beforeEach(): Promise<void>
  afterEach(): Promise<void>
  afterAll(): Promise<void>
}

export function createSuite({ reset = true, ...options }: UseClusterOptions, clusters: WorkerClusters, keep: boolean): Suite {
  if (typeof reset !== 'boolean') throw new CodedError('InvalidOption', 'Cannot use a cluster: reset must be true or false')
  let cluster: Cluster | undefined
  let checkpoint: Checkpoint | undefined
  const get = (_: Cluster, member: string | symbol): unknown => {
    if (cluster || typeof member === 'symbol' || member === 'then') return cluster?.[member as keyof Cluster]
    throw new CodedError(
      'NotRunning',
      `Cannot read cluster.${member}: the cluster runs only inside tests and hooks, after a successful start`,
    )
  }
  return {
    cluster: new Proxy({} as Cluster, { get }),
    hookTimeoutMs: Math.min(2 ** 31 - 1, 600_000 + (options.startTimeoutMs ?? 0)),
    async beforeAll() {
      cluster = await clusters.acquire(options)
    },
    // Taken for each test, so that what any beforeAll hook has set up stays.
    async beforeEach() {
      if (reset) checkpoint = await cluster?.checkpoint()
    },
    async afterEach() {
      if (checkpoint) await cluster?.reset(checkpoint)
    },
    async afterAll() {
      if (cluster) await clusters.release(cluster, keep)
    },
  }
}

export const failureReport = async (cluster: Cluster): Promise<string> =>
  `Cluster "${cluster.name}" when the test failed:\n${await cluster.diagnostics()}`
