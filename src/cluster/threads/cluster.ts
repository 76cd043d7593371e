/** createCluster(). The calling thread holds the supervisor and the actor directory, and loads no component. */

import { onAbort } from '../../base/abort.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { KubernetesVersion } from '../../base/kubernetes-version.js'
import { requireThreads } from '../../base/platform/environment.js'
import { requireRealTimers } from '../../kernel/thread/real-time.js'
import { checkOptions } from '../config/drivers/check-options.js'
import { requestedVersion } from '../config/kubernetes-version.js'
import { type ClusterOptions, type ClusterSettings, resolveOptions } from '../config/options.js'
import { parseRuntimes } from '../config/runtime-preference.js'
import { peekHasStore, peekState } from './drivers/data-dir.js'
import { chooseRuntime, type RuntimeChoice, RuntimeStartError, type StartFailure } from './drivers/runtime.js'
import { clusterFederation, withHubOptions } from './federation.js'
import { withCheckedCalls } from './handle/drivers/check-calls.js'
import { readManifests } from './handle/drivers/manifests.js'
import type { ClusterMask } from './handle/masked-calls.js'
import { actorMembers } from './handle/members.js'
import type { TestApi } from './handle/types.js'
import { Lifecycle, type Started } from './lifecycle.js'
import { markStoreStarted } from './store/store-identity.js'
import { chooseVersion, storedVersion } from './store/stored-version.js'
import type { Cluster, Progress } from './types.js'
import { withArguments } from './with-arguments.js'

/** A registered symbol also works through useCluster()'s proxy and from Jest's sandbox. */
const internalsKey = Symbol.for('troupe.internals')

/** The parts behind each Cluster, for Troupe's own tools. Not public. */
export const internals = {
  get: (cluster: Cluster): Started | undefined => Object(cluster)[internalsKey],
  set: (cluster: Cluster, value: Started): void => void Object.defineProperty(cluster, internalsKey, { value }),
}

/**
 * Starts a cluster and resolves when it is ready to use. On failure it cleans up and rejects with a CodedError (ClusterErrorCode).
 * `onProgress` is called for each step of the start.
 */
export async function createCluster(given: ClusterOptions = {}, onProgress: (progress: Progress) => void = () => {}): Promise<Cluster> {
  return startOnBestRuntime(given, {}, onProgress)
}

/**
 * A temporary cluster for many short runs. Its simulated pods skip their waits, its store does not sync, and its controllers keep
 * running between runs. Clusters with the same `hunt` share the servers of their stand-ins. Not public.
 */
export function createHuntCluster(options: ClusterOptions, skipsMinReady: boolean, hunt?: object): Promise<Cluster> {
  const purpose: Purpose = { skipsSimulatedWaits: true, keepsControllersActive: true, sharesSchedulerThread: true, skipsMinReady, hunt }
  return startOnBestRuntime({ spares: 0, ...options }, purpose, () => {})
}

type Purpose = Pick<
  ClusterSettings,
  'skipsSimulatedWaits' | 'keepsControllersActive' | 'sharesSchedulerThread' | 'skipsMinReady' | 'hasOwnLoopback'
> & {
  readonly hunt?: object | undefined
}

export async function startOnBestRuntime(
  given: ClusterOptions,
  purpose: Purpose,
  onProgress: (progress: Progress) => void,
): Promise<Cluster> {
  checkOptions(given)
  const options = withHubOptions(given)
  requireThreads()
  requireRealTimers()
  const failures: StartFailure[] = []
  for (;;) {
    const runtime = await chooseRuntime(options, failures)
    try {
      return await startCluster(options, purpose, runtime, onProgress)
    } catch (error) {
      // An external etcd has recorded the first attempt's keys and address ranges.
      if (!(error instanceof RuntimeStartError) || options.store) throw error
      // The next round reports a default that does not work, with the alternatives.
      if (!runtime.hasFallback && parseRuntimes(options.runtime).length > 0) throw error
      failures.push(error.failure)
    }
  }
}

async function startCluster(
  options: ClusterOptions,
  { hunt, ...purpose }: Purpose,
  runtime: RuntimeChoice,
  onProgress: (progress: Progress) => void,
): Promise<Cluster> {
  const settings = await withArguments(
    resolveOptions({ ...options, runtime: runtime.name, kubernetesVersion: versionOf(options) }),
    options,
  )
  const manifests = await readManifests(options.manifests ?? [])
  const lifecycle = new Lifecycle({ ...settings, ...purpose }, runtime, options, onProgress)
  const { signal } = options
  let mask: ClusterMask | undefined
  try {
    signal?.throwIfAborted()
    onAbort(signal, () => void lifecycle.stop(), lifecycle.stopping)
    // The test API's code loads while the threads start.
    const [started, { createTestApi }, { createMachineApi }, { ClusterMask }] = await Promise.all([
      lifecycle.start(hunt),
      import('./handle/test-api.js'),
      import('./handle/machine-api.js'),
      import('./handle/masked-calls.js'),
    ])
    mask = new ClusterMask(started)
    const testApi = await createTestApi(started, manifests, mask, (parts) => createMachineApi(started, parts))
    const cluster = mask.protect(withCheckedCalls(clusterOf(lifecycle, started, testApi, hunt !== undefined)))
    await lifecycle.mergeKubeconfig(started)
    await markStoreStarted(started.dataDir)
    signal?.throwIfAborted()
    internals.set(cluster, started)
    started.control.attach(cluster)
    return cluster
  } catch (error) {
    await mask?.maskError(error)
    await lifecycle.stop()
    if (signal?.aborted) throw new CodedError('Aborted', 'Cannot start the cluster: aborted', { cause: signal.reason })
    throw error instanceof CodedError
      ? error
      : new CodedError('StartFailed', `Cannot start the cluster: ${messageOf(error)}`, { cause: error })
  }
}

/** The components' flags depend on the version, so it is read before the data directory is locked. */
function versionOf(options: ClusterOptions): KubernetesVersion {
  const { dataDir = '' } = options
  return chooseVersion(requestedVersion(options), dataDir ? storedVersion(peekState(dataDir), peekHasStore(dataDir)) : undefined, dataDir)
}

function clusterOf(lifecycle: Lifecycle, started: Started, testApi: TestApi & Pick<Cluster, 'chaos'>, isOfHunt: boolean): Cluster {
  const { dataDir, etcd } = started
  const { published = [] } = started.environment
  const members = actorMembers(lifecycle, started, {
    async findProblems() {
      const [{ clusterProblems }, { machineProblems }] = await Promise.all([import('./status/cluster.js'), import('./status/machine.js')])
      return (await Promise.all([machineProblems(started), clusterProblems(started)])).flat()
    },
    onKill: (name) => started.traces.mark('fault', name, 'killed by request'),
  })
  return Object.assign(members, testApi, {
    async reset(checkpoint, options) {
      await testApi.reset(checkpoint, options)
      await started.standIns?.reset()
      // A hunt would only skip a point after a failed reset. Its run reports the failure instead.
      if (!isOfHunt) started.standIns?.check()
    },
    server: started.server,
    servers: started.servers,
    kubeconfig: started.kubeconfig,
    kubeconfigPath: started.options.kubeconfig ?? dataDir.kubeconfigPath,
    dataDir: dataDir.path,
    ...(etcd ? { etcd } : {}),
    ...(published.length > 0 && { publishedPorts: published }),
    federation: clusterFederation(started.kubeconfig),
    trace(options) {
      if (lifecycle.state === 'stopped') throw new CodedError('NotRunning', 'Cannot record the cluster: it is stopped')
      return started.traces.open(options)
    },
  } satisfies Partial<Cluster>)
}
