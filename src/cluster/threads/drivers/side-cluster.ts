/**
 * Starts a cluster that can run the same application as another at the same time. Its NodePorts and hostPorts are on the loopback interface
 * of its own network namespace, so they do not collide.
 */
import { assert } from '../../../base/assert.js'
import { postRequest } from '../../../base/machine/socket-request.js'
import { networkSocketOf } from '../../../base/network-socket.js'
import type { ClusterOptions } from '../../config/options.js'
import { internals, startOnBestRuntime } from '../cluster.js'
import type { Cluster } from '../types.js'

export const createSideCluster = (options: ClusterOptions): Promise<Cluster> =>
  startOnBestRuntime(options, { hasOwnLoopback: true }, () => {})

/**
 * Makes the host commands of the cluster's chaos plans run in its network namespace. `enter` gets the namespace's path, and returns the
 * command prefix that enters it. Needs the oci runtime.
 */
export async function moveHostCommands<Entered extends { readonly prefix: readonly string[] }>(
  cluster: Cluster,
  enter: (namespace: string) => Promise<Entered>,
): Promise<Entered> {
  const system = internals.get(cluster)
  assert(system !== undefined, 'the cluster runs in this process')
  const entered = await enter(await postRequest(networkSocketOf(system.environment.runtimeSocket), 'ownLoopback', {}))
  system.hostCommands.prefix = entered.prefix
  return entered
}
