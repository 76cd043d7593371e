/** `troupe node exec`. */
import { kindClusters } from '../local-clusters/kind-record.js'
import { execOnNode } from '../local-clusters/node-exec.js'
import { find, registrationOf } from '../local-clusters/registry.js'
import { type ControlOptions, send } from './control.js'

interface Options extends ControlOptions {
  /** Whether --name or TROUPE_CLUSTER has selected the cluster. */
  readonly isNamed: boolean
}

export async function nodeExec(options: Options, node: string, command: readonly string[]): Promise<number> {
  return execOnNode(await registrationOf(await clusterOf(node, options)), { node, command })
}

/**
 * Returns the name of the cluster in which to run the command. Without --name, a node of a cluster that the `kind` command created selects
 * that cluster, unless the default cluster has a node of the same name.
 */
async function clusterOf(node: string, options: Options): Promise<string> {
  const ofKind = options.isNamed ? undefined : kindClusters().find(({ nodes }) => nodes.includes(node))
  if (!ofKind) return options.name
  const isInDefault = (await find(options.name)) && (await send(options, 'nodes.list')).some(({ name }) => name === node)
  return isInDefault ? options.name : ofKind.name
}
