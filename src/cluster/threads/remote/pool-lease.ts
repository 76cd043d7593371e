/** Decides whether a test's cluster comes from the run's pool, and what a shared cluster depends on. */

import type { ClusterOptions } from '../../config/cluster-options.js'
import type { Cluster } from '../types.js'
import { poolVariable } from './drivers/pool-address.js'
import { lease, type PooledCluster } from './drivers/pool-client.js'

const flagOptions: readonly string[] = [
  'kubeApiServer',
  'kubeControllerManager',
  'kubeScheduler',
  'kubelet',
  'kubeProxy',
] satisfies (keyof ClusterOptions)[]

/** Any other option names a file, a port or a callback of the test's process, or makes a cluster that no reset cleans. */
const portableOptions: readonly string[] = [
  ...([
    'name',
    'kubernetesVersion',
    'nodes',
    'nodeNames',
    'nodeLabels',
    'nodeTaints',
    'nodeCapacity',
    'nodeKubeletArgs',
    'skipNodes',
    'runtime',
    'apiServers',
    'whyHistory',
    'defaultProvisioner',
    'replicas',
    'fsync',
    'tlsSans',
    'disable',
  ] as const),
  ...([
    'startTimeoutMs',
    'stopGraceMs',
    'sharedThreads',
    'processes',
    'spares',
    'hangMs',
    'raftProfile',
    'seed',
    'hostLoopbackPorts',
  ] as const),
] satisfies (keyof ClusterOptions)[]

const namesFileOrPort = /(file|path|dir|conf|(?<!runtime-)config|certificate|authority|key|port|address)$/i

/** Whether JSON keeps the value, and no field of it names a file or port. */
function isPortable(value: unknown, depth = 0): boolean {
  if (typeof value !== 'object' || value === null)
    return ['string', 'boolean', 'undefined'].includes(typeof value) || Number.isFinite(value)
  if (depth > 8 || Symbol.toStringTag in value) return false
  return Object.entries(value).every(([name, member]) => !namesFileOrPort.test(name) && isPortable(member, depth + 1))
}

/** Whether a start reads files other than the manifests. They can name further files, so it is unknown whether any has changed since. */
export function readsOtherFiles(options: ClusterOptions): boolean {
  return (
    options.pki !== undefined ||
    options.standIns !== undefined ||
    Object.entries(options).some(([name, value]) => flagOptions.includes(name) && !isPortable(value))
  )
}

/** Replaces the sources of the manifests with their objects, so that a file that was edited gets a new cluster. */
export async function withManifestsRead(options: ClusterOptions, signal?: AbortSignal): Promise<ClusterOptions> {
  if (options.manifests === undefined) return options
  const { readManifests } = await import('../handle/drivers/manifests.js')
  return { ...options, manifests: await readManifests(options.manifests, signal) }
}

/** Undefined if the run has no pool, or the options need a cluster in this process. */
export async function leaseFromPool(options: ClusterOptions): Promise<PooledCluster | undefined> {
  const directory = process.env[poolVariable]
  const fits = ([name, value]: [string, unknown]): boolean =>
    value === undefined || name === 'manifests' || ([...portableOptions, ...flagOptions].includes(name) && isPortable(value))
  if (!directory || !Object.entries(options).every(fits)) return undefined
  return lease(directory, options)
}

/** Whether the next test file would find files that pods have written. Call it after a reset. */
export async function keepsFiles(cluster: Cluster): Promise<boolean> {
  return cluster.runtime.name !== 'sim' && (await import('../drivers/kept-files.js')).hasKeptFiles(cluster)
}
