/** The hooks behind one useCluster() call. */

import { describeCrashes } from '../../base/crash-report.js'
import { CodedError } from '../../base/errors.js'
import { FaultHits } from '../../cluster/threads/handle/fault-hits.js'
import type { Checkpoint, Cluster, ClusterOptions } from '../index.js'
import type { Lease } from './lease.js'
import type { WorkerClusters } from './worker-clusters.js'

export interface UseClusterOptions extends ClusterOptions {
  /** Whether each test's changes are undone after it. Default true. Concurrent tests need false. */
  readonly reset?: boolean
  /** Whether an actor's crash that no kill or fault caused fails the test. Default true. With false, it is a process warning. */
  readonly failOnCrash?: boolean
  /** Whether the cluster may come from `troupe/pool`, if the run has that. Default true. With false, it runs in the test's process. */
  readonly pool?: boolean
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

export function createSuite(given: UseClusterOptions, clusters: WorkerClusters, keep: boolean): Suite {
  const { reset = true, failOnCrash = true, pool = true, ...options } = given
  for (const [name, value] of Object.entries({ reset, failOnCrash, pool }))
    if (typeof value !== 'boolean') throw new CodedError('InvalidOption', `Cannot use a cluster: ${name} must be true or false`)
  let lease: Lease | undefined
  let cluster: Cluster | undefined
  /** The state before the current test. Its checkpoint is absent for the state after the start. */
  let beforeTest: { readonly checkpoint: Checkpoint | undefined } | undefined
  /** If the reset fails, `beforeTest` stays set. */
  const undo = async (): Promise<void> => {
    if (!beforeTest) return
    await cluster?.reset(beforeTest.checkpoint).catch((error: unknown) => {
      lease?.spoil()
      throw error
    })
    beforeTest = undefined
  }
  const reported = new Set<string>()
  const reportCrashes = (): void => {
    const crashes = cluster?.crashes().filter((crash) => !reported.has(JSON.stringify(crash))) ?? []
    if (crashes.length === 0) return
    for (const crash of crashes) reported.add(JSON.stringify(crash))
    const error = new CodedError('ActorCrashed', describeCrashes(crashes), { details: { crashes } })
    if (failOnCrash) throw error
    process.emitWarning(error.message, { code: error.code })
  }
  /** Those of the current test, and those that outlast a test: of the hooks around all tests, or of any test without a reset. */
  const faults = { test: new FaultHits(), suite: new FaultHits() }
  let isInTest = false
  const withTrackedFaults = (chaos: Cluster['chaos']): Cluster['chaos'] => {
    const inject: typeof chaos.inject = (fault) => (isInTest ? faults.test : faults.suite).track(chaos.inject)(fault)
    return new Proxy(chaos, { get: (_, member) => (member === 'inject' ? inject : Reflect.get(chaos, member)) })
  }
  const get = (_: Cluster, member: string | symbol): unknown => {
    if (lease && member === 'chaos') return withTrackedFaults(lease.handle.chaos)
    if (lease || typeof member === 'symbol' || member === 'then') return lease?.handle[member as keyof Cluster]
    throw new CodedError(
      'NotRunning',
      `Cannot read cluster.${member}: the cluster runs only inside tests and hooks, after a successful start`,
    )
  }
  return {
    cluster: new Proxy({} as Cluster, { get }),
    hookTimeoutMs: Math.min(2 ** 31 - 1, 600_000 + (options.startTimeoutMs ?? 0)),
    async beforeAll() {
      lease = await clusters.acquire(options, pool)
      cluster = lease.cluster
    },
    // Taken for each test, so that what any beforeAll hook has set up stays.
    async beforeEach() {
      isInTest = reset
      if (!reset) return
      // What a failed reset has left must not become part of a checkpoint. No test runs until that reset has succeeded.
      await undo()
      beforeTest = { checkpoint: lease?.isPristine ? undefined : await cluster?.checkpoint() }
    },
    async afterEach() {
      isInTest = false
      try {
        await faults.test.check().finally(undo)
      } finally {
        reportCrashes()
      }
    },
    async afterAll() {
      await faults.suite.check().finally(() => lease && clusters.release(lease, keep))
      reportCrashes()
    },
  }
}
