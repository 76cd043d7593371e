/** `troupe/vitest`. */
import '../../base/platform/guard-load.js'
import { afterAll, afterEach, beforeAll, beforeEach } from 'vitest'
import { CodedError } from '../../base/errors.js'
import { failureReport } from '../../cluster/threads/handle/failure-report.js'
import type { Cluster } from '../index.js'
import { createSuite, type UseClusterOptions } from './suite.js'
import { WorkerClusters } from './worker-clusters.js'

export type { UseClusterOptions }

/** Vitest has no public hook for the end of a worker. Where this one is missing, each file stops its own cluster. */
interface WorkerState {
  readonly config?: { readonly isolate?: boolean }
  readonly onCleanup?: (listener: () => Promise<void>) => void
}

const clusters = new WorkerClusters()

/**
 * Provides a cluster to the enclosing file or describe block. Each test's changes are undone after it, and a failed test's error
 * includes the cluster's diagnostics. The returned object can be used inside tests and hooks.
 */
export function useCluster(options: UseClusterOptions = {}): Cluster {
  const worker = (globalThis as { __vitest_worker__?: WorkerState }).__vitest_worker__
  const keep = worker?.config?.isolate === false && worker.onCleanup !== undefined
  if (keep) worker.onCleanup?.(() => clusters.stopIdle())
  const suite = createSuite(options, clusters, keep)
  beforeAll(suite.beforeAll, suite.hookTimeoutMs)
  beforeEach(({ task }) => {
    if (task.concurrent && options.reset !== false)
      throw new CodedError('InvalidOption', 'Concurrent tests need useCluster({ reset: false })')
    return suite.beforeEach()
  }, suite.hookTimeoutMs)
  afterEach(async ({ task: { result } }) => {
    const error = result?.state === 'fail' ? result.errors?.at(-1) : undefined
    if (error) error.message += `\n\n${await failureReport(suite.cluster, [error])}`
    await suite.afterEach()
  }, suite.hookTimeoutMs)
  afterAll(suite.afterAll, suite.hookTimeoutMs)
  return suite.cluster
}
