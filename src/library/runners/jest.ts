/** `troupe/jest`. */
import '../../base/platform/guard-load.js'
import { CodedError } from '../../base/errors.js'
import type { Cluster } from '../index.js'
import { createSuite, type UseClusterOptions } from './suite.js'
import { WorkerClusters, workerClustersKey } from './worker-clusters.js'

export type { UseClusterOptions }

const hooks = ['beforeAll', 'beforeEach', 'afterEach', 'afterAll'] as const

type JestGlobals = Partial<Record<(typeof hooks)[number], (hook: () => Promise<void>, timeoutMs: number) => void>> & {
  readonly [workerClustersKey]?: WorkerClusters
}

/**
 * Provides a cluster to the enclosing file or describe block. Each test's changes are undone after it. With the test environment
 * `troupe/jest-environment`, the files of a worker share the cluster and a failed test shows its diagnostics.
 */
export function useCluster(options: UseClusterOptions = {}): Cluster {
  const globals = globalThis as JestGlobals
  const shared = globals[workerClustersKey]
  const suite = createSuite(options, shared ?? new WorkerClusters(), shared !== undefined)
  for (const name of hooks) {
    const register = globals[name]
    if (!register) throw new CodedError('InvalidOption', `troupe/jest needs Jest's global ${name}(); run under Jest with injectGlobals on`)
    register(suite[name], suite.hookTimeoutMs)
  }
  return suite.cluster
}
