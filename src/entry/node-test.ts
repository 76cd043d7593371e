/** `troupe/node-test`. */
import { after, before, beforeEach, type TestContext } from 'node:test'
import { CodedError } from '../base/errors.js'
import type { Cluster } from '../index.js'
import { createSuite, failureReport, type Suite, type UseClusterOptions } from '../runners/suite.js'
import { WorkerClusters } from '../runners/worker-clusters.js'

export type { UseClusterOptions }

/**
 * Provides a cluster to the enclosing file or describe block. Each test's changes are undone after it, and a failed test prints the
 * cluster's diagnostics. At the top level of a file, await the result: node:test runs the `before` hooks there at once.
 */
export function useCluster(options: UseClusterOptions = {}): Cluster & PromiseLike<Cluster> {
  const suite = createSuite(options, new WorkerClusters(), false)
  const hook = { timeout: suite.hookTimeoutMs }
  let started: Promise<Cluster> | undefined
  const start = () => (started ??= suite.beforeAll().then(() => suite.cluster))
  const end = () => started?.then(suite.afterAll, () => {})
  // `after` hooks run in the order of registration, and the block's own need the cluster. So the first test registers ours again.
  let hasTests = false
  let onTest = (): void => {}
  void new Promise<void>((resolve) => (onTest = resolve)).then(() => after(end, hook))
  const enter = aroundTests(suite, options.reset !== false)
  before(start, hook)
  beforeEach(async (t) => {
    hasTests = true
    onTest()
    await start()
    await enter(t as TestContext)
  }, hook)
  after(() => (hasTests ? undefined : end()), hook)
  const then: PromiseLike<Cluster>['then'] = (resolve, reject) => start().then(resolve, reject)
  const get = (cluster: Cluster, member: string | symbol) => (member === 'then' ? then : Reflect.get(cluster, member))
  return new Proxy(suite.cluster, { get }) as Cluster & PromiseLike<Cluster>
}

/** Subtests inherit hooks, but are steps of their parent and share its objects. */
function aroundTests(suite: Suite, resets: boolean): (t: TestContext) => Promise<void> {
  let running: string | undefined
  return async (t) => {
    if (running !== undefined && t.fullName.startsWith(`${running} > `)) return
    if (running !== undefined && resets) throw new CodedError('InvalidOption', 'Concurrent tests need useCluster({ reset: false })')
    running = t.fullName
    const leave = async (): Promise<void> => {
      running = undefined
      if (Reflect.get(t, 'error')) for (const line of (await failureReport(suite.cluster)).split('\n')) t.diagnostic(line)
      await suite.afterEach()
    }
    // Unlike afterEach, this also runs for a test that calls skip().
    t.after(leave, { timeout: suite.hookTimeoutMs })
    await suite.beforeEach()
  }
}
