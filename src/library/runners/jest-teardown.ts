/** `troupe/jest-teardown`. An environment cannot tell which file is the last, so in band only this hook can make Jest wait for the stop. */
import '../../base/platform/guard-load.js'
import { type WorkerClusters, workerClustersKey } from './worker-clusters.js'

/** Jest's `globalTeardown`, for runs in band without a pool. */
// biome-ignore lint/style/noDefaultExport: Jest loads the default export
export default async function teardown(): Promise<void> {
  await (globalThis as { readonly [workerClustersKey]?: WorkerClusters })[workerClustersKey]?.stopIdle()
}
