/** Looks up the clusters that the `kind` command created: whether they run, their nodes and their kubeconfigs. */
import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { isFile } from '../../base/machine/host-tools.js'
import { kubectlFiles } from '../../cluster/threads/pki/drivers/kubeconfig-file.js'
import { send } from '../commands/control.js'
import { forPods } from '../commands/inspect.js'
import { findKindCluster, type KindCluster } from '../local-clusters/kind-record.js'
import { realPathOf } from '../local-clusters/known-clusters.js'
import { find, ownKubeconfigOf, type Registration, registrationOf } from '../local-clusters/registry.js'
import { quoted } from './output.js'

/** Returns the running cluster's registration. Undefined if it is stopped, even if a cluster in another directory runs under its name. */
export async function runningOf({ name, dataDir }: KindCluster): Promise<Registration | undefined> {
  const running = await find(name)
  return running && realPathOf(running.dataDir) === realPathOf(dataDir) ? running : undefined
}

/** Returns the running cluster. Throws if it is stopped, or with the message `missing` if the `kind` command has no such cluster. */
export async function requireRunning(kindName: string, missing: string): Promise<KindCluster & { running: Registration }> {
  const cluster = findKindCluster(kindName)
  if (!cluster) throw new Error(missing)
  if (!(await runningOf(cluster))) throw new Error(notRunning(cluster))
  return { ...cluster, running: await registrationOf(cluster.name) }
}

export const notRunning = ({ kindName, name }: KindCluster): string =>
  `cluster ${quoted(kindName)} is not running. Start it with "troupe start --name ${name}", or delete it and create it again`

export async function nodesOf(cluster: KindCluster): Promise<readonly string[]> {
  return (await runningOf(cluster)) ? (await send({ name: cluster.name }, 'nodes.list')).map(({ name }) => name) : cluster.nodes
}

/** The cluster's own kubeconfig, as JSON. */
export async function kubeconfigOf(kindName: string, isInternal = false): Promise<{ dataDir: string; text: string }> {
  const { running } = await requireRunning(
    kindName,
    `could not locate any control plane nodes for cluster named '${kindName}'. Use the --name option to select a different cluster`,
  )
  const text = await readFile(ownKubeconfigOf(running), 'utf8')
  return { dataDir: running.dataDir, text: isInternal ? forPods(text, running) : text }
}

/** Returns the kubeconfig files from which a cluster's entries are removed. `flag` is the value of --kubeconfig. */
export const kubeconfigPaths = (flag: string | undefined): string[] => (flag ? [resolve(flag)] : kubectlFiles())

/** Returns the kubeconfig to which a cluster's entries are added. As in kind and kubectl, it is the first that exists, or else the last. */
export function pathForMerge(flag: string | undefined): string {
  const paths = kubeconfigPaths(flag)
  const path = paths.find((one) => isFile(one)) ?? paths.at(-1)
  if (!path) throw new Error('cannot find your kubeconfig, because there is no home directory. Use --kubeconfig')
  return path
}
