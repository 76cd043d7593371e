/** A cluster that runs beside another with the same application. Its NodePorts and hostPorts are on a loopback of its own. */
import { assert } from '../../base/assert.js'
import { networkSocketOf } from '../../base/network-socket.js'
import type { ClusterOptions } from '../../config/options.js'
import { postRequest } from '../../machine/socket-request.js'
import { internals, startOnBestRuntime } from '../cluster.js'
import type { Cluster } from '../types.js'

export const createSideCluster = (options: ClusterOptions): Promise<Cluster> =>
  startOnBestRuntime(options, { hasOwnLoopback: true }, () => {})

/** Moves the host commands of its chaos plans to that loopback. `enter` gets the namespace's path. Needs the oci runtime. */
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
