/** `troupe/jest-environment`. Jest loads it once per worker, outside the sandbox, and creates an instance for each test file. */
import '../../base/platform/guard-load.js'
import { TestEnvironment } from 'jest-environment-node'
import { failureReport } from '../../cluster/threads/handle/failure-report.js'
import { WorkerClusters, workerClustersKey } from './worker-clusters.js'

const clusters = new WorkerClusters(true)
// For jest-teardown.ts, which Jest may load through another module cache.
Object.assign(globalThis, { [workerClustersKey]: clusters })
/** Jest does not say which file is a worker's last, and kills a worker that is still alive 500 ms after it. */
const lingerMs = 100
let linger: NodeJS.Timeout | undefined

/** Jest's `testEnvironment`, which adds diagnostics to failures. */
// biome-ignore lint/style/noDefaultExport: Jest loads the default export
export default class TroupeEnvironment extends TestEnvironment {
  constructor(...args: ConstructorParameters<typeof TestEnvironment>) {
    super(...args)
    clearTimeout(linger)
    Object.assign(this.global, { [workerClustersKey]: clusters })
  }

  async handleTestEvent({ name, test }: { readonly name: string; readonly test?: { readonly errors: unknown[] } }): Promise<void> {
    if ((name !== 'test_fn_failure' && name !== 'hook_failure') || !test) return
    for (const cluster of clusters.inUse()) {
      const report = await failureReport(cluster, test.errors.flat())
      test.errors.push(Object.assign(new Error(report), { stack: report }))
    }
  }

  override async teardown(): Promise<void> {
    // Otherwise Jest would clear the properties of this object, which the next file needs.
    Reflect.deleteProperty(this.global, workerClustersKey)
    await clusters.recycle()
    await super.teardown()
    linger = setTimeout(() => void clusters.stopIdle(), lingerMs)
  }
}
