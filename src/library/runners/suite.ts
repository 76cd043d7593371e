/** The hooks behind one useCluster() call. */

import { describeCrashes } from '../../base/crash-report.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { withoutWorkflowCommands } from '../../base/platform/workflow-commands.js'
import type { Checkpoint, Cluster, ClusterOptions } from '../index.js'
import type { Lease } from './lease.js'
import { withoutRepeats } from './repeats.js'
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
  const get = (_: Cluster, member: string | symbol): unknown => {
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
      if (!reset) return
      // What a failed reset has left must not become part of a checkpoint. No test runs until that reset has succeeded.
      await undo()
      beforeTest = { checkpoint: lease?.isPristine ? undefined : await cluster?.checkpoint() }
    },
    async afterEach() {
      try {
        await undo()
      } finally {
        reportCrashes()
      }
    },
    async afterAll() {
      if (lease) await clusters.release(lease, keep)
      reportCrashes()
    },
  }
}

/** The cluster's diagnostics, without what the test's own errors say already, as that of a `waitFor()` does. */
export async function failureReport(cluster: Cluster, errors: readonly unknown[] = []): Promise<string> {
  // An error may come from a sandbox or be a plain copy, and node:test wraps it in another.
  const messages = errors.flatMap((error) => [Object(error).message, Object(error).cause?.message])
  const report = withoutRepeats(await cluster.diagnostics().catch(messageOf), messages.filter((one) => typeof one === 'string').join('\n'))
  return `Cluster "${cluster.name}" when the test failed:\n${withoutWorkflowCommands(report)}`
}
