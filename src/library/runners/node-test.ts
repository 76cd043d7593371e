/** `troupe/node-test`. */
import '../../base/platform/guard-load.js'
import { AsyncResource } from 'node:async_hooks'
import { after, before, beforeEach, describe, type TestContext } from 'node:test'
import { pathToFileURL } from 'node:url'
import { CodedError } from '../../base/errors.js'
import { failureReport } from '../../cluster/threads/handle/failure-report.js'
import type { Cluster } from '../index.js'
import { createSuite, type Suite, type UseClusterOptions } from '../runners/suite.js'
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
  let hasEnded = false
  const end = () => {
    hasEnded = true
    return started?.then(suite.afterAll, () => {})
  }
  // `after` hooks run in the order of registration, and the block's own need the cluster. So the first test registers ours again.
  let hasTests = false
  let onTest = (): void => {}
  void new Promise<void>((resolve) => (onTest = resolve)).then(() => after(end, hook))
  const enter = aroundTests(suite, options.reset !== false)
  before(start, hook)
  // Only at the top level has the hook run already.
  if (started) void endIfEmpty(started, () => hasTests || hasEnded)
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

const firstTestWaitMs = 2000
const waitForFirstTest = () => new Promise((resolve) => setTimeout(resolve, firstTestWaitMs).unref())

/**
 * In a file without tests, node:test runs `after` hooks only once the event loop is empty, which a running cluster prevents. An empty
 * suite makes it run them. If the file does have tests, behind a slow hook, that suite just runs last.
 */
async function endIfEmpty(started: Promise<unknown>, hasRun: () => boolean): Promise<void> {
  // node:test takes a suite's parent from the async context, which is the hook's once `started` has been awaited.
  const addEmptySuite = AsyncResource.bind(() => void describe('useCluster()', () => {}))
  await Promise.allSettled([started])
  await waitForFirstTest()
  if (hasRun() || !(await mainModuleLoaded())) return
  await waitForFirstTest()
  if (!hasRun()) addEmptySuite()
}

/** Waits for the main module's top-level awaits. False if that cannot be observed. */
async function mainModuleLoaded(): Promise<boolean> {
  if (process.mainModule) return true
  const main = process.argv[1]
  const flags = [...process.execArgv, ...(process.env['NODE_OPTIONS'] ?? '').split(' ')]
  // With these, the import could miss the module cache and run the file again.
  if (!main || flags.some((flag) => /^(-e|--eval|--test|--preserve-symlinks(-main)?)(=|$)/.test(flag))) return false
  return import(pathToFileURL(main).href).then(
    () => true,
    () => false,
  )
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
      if (Reflect.get(t, 'error'))
        for (const line of (await failureReport(suite.cluster, [Reflect.get(t, 'error')])).split('\n')) t.diagnostic(line)
      await suite.afterEach()
    }
    // Unlike afterEach, this also runs for a test that calls skip().
    t.after(leave, { timeout: suite.hookTimeoutMs })
    await suite.beforeEach()
  }
}
