/** Asks the runtime server for the command line that enters a node, for `troupe node exec`. */
import { existsSync } from 'node:fs'
import { assert } from '../../../base/assert.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { inheritedPathsOf } from '../../../base/machine/inherited-paths.js'
import { postRequest } from '../../../base/machine/socket-request.js'
import { networkSocketOf } from '../../../base/network-socket.js'
import { volumeMountsFor } from '../../../base/node-layout.js'
import type { NodeShellRequest } from '../../../kubernetes/node/runtime/protocol.js'
import { mountsOfNode, volumeFoldersOf } from '../../config/node-mounts.js'
import { internals } from '../cluster.js'
import type { Cluster } from '../types.js'

export type NodeShellOptions = Pick<NodeShellRequest, 'paths'>

/** Resolves with a command line. To run a command on the node, append the working directory and then the command. */
export async function prepareNodeShell(cluster: Cluster, node: string, options: NodeShellOptions): Promise<string[]> {
  const system = internals.get(cluster)
  assert(system !== undefined, 'the cluster runs in this process')
  const refusal = (code: string, problem: string) => new CodedError(code, `Cannot run a command on node "${node}": ${problem}`)
  const nodes = cluster.nodes.list()
  const { state } = nodes.find(({ name }) => name === node) ?? {}
  if (!state)
    throw refusal('NoSuchNode', `cluster "${cluster.name}" runs no such node. It has ${nodes.map(({ name }) => name).join(', ') || 'none'}`)
  if (state !== 'running') throw refusal('NotRunning', 'it is stopped. Start it with "troupe node start"')
  const { directory, runtimeSocket } = system.environment
  if (cluster.runtime.name !== 'oci' || !runtimeSocket)
    throw refusal(
      'RuntimeUnavailable',
      `only nodes with a kubelet on the oci runtime have files of their own, and the runtime is ${cluster.runtime.name}`,
    )
  const { paths } = options
  const { nodeMounts = [] } = system.settings
  const volumes = volumeMountsFor(paths, volumeFoldersOf(directory, nodeMounts)).filter(({ hostPath }) => existsSync(hostPath))
  const mounts = [...mountsOfNode(nodeMounts, node), ...volumes]
  const root = {
    directory: `${directory}/nodes/${node}`,
    path: '/',
    mounts,
    hasOwnRoot: true,
    inherited: inheritedPathsOf(directory) ?? [],
  }
  const request: NodeShellRequest = { node, root, paths }
  return postRequest<string[]>(networkSocketOf(runtimeSocket), 'nodeShell', request).catch((error: unknown) => {
    throw refusal('RequestFailed', messageOf(error))
  })
}
