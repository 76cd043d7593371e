/** `kind delete cluster` and `kind delete clusters`. */
import { existsSync } from 'node:fs'
import { rmdir } from 'node:fs/promises'
import { messageOf } from '../../base/errors.js'
import { contentOf } from '../../cluster/threads/drivers/delete-data-dir.js'
import { removeCluster, removeRemains } from '../commands/delete.js'
import { stopCluster } from '../commands/inspect.js'
import { findKindCluster, type KindCluster, kindClusters, troupeNameOf } from '../local-clusters/kind-record.js'
import { knownClusters, realPathOf } from '../local-clusters/known-clusters.js'
import { findStarting, unregister } from '../local-clusters/registry.js'
import { kubeconfigPaths, runningOf } from './clusters.js'
import type { CommandLine } from './command-line.js'
import { log, quoted } from './output.js'

export async function deleteCluster({ kindName, flags }: CommandLine): Promise<void> {
  log(`Deleting cluster ${quoted(kindName)} ...`)
  await deleteByName(kindName, flags.kubeconfig)
}

/** Tries to delete every cluster, and then fails if one could not be deleted. The real kind only logs such a failure. */
export async function deleteClusters({ args, flags }: CommandLine): Promise<void> {
  if (!flags.all && args.length === 0) throw new Error('no cluster names provided')
  const deleted: string[] = []
  const problems: string[] = []
  for (const kindName of flags.all ? kindClusters().map((cluster) => cluster.kindName) : args)
    await deleteByName(kindName || 'kind', flags.kubeconfig).then(
      () => deleted.push(kindName),
      (error: unknown) => problems.push(messageOf(error)),
    )
  log(`Deleted clusters: ${quoted(deleted)}`)
  if (problems.length > 0) throw new Error(problems.join('\n'))
}

async function deleteByName(kindName: string, kubeconfig: string | undefined): Promise<void> {
  const cluster = findKindCluster(kindName)
  if (!cluster) {
    const name = troupeNameOf(kindName)
    if ((await knownClusters()).some((other) => other.name === name))
      log(
        `Warning: Troupe's cluster "${name}" stays, because the kind command did not create it. "troupe delete --name ${name}" deletes it`,
      )
    return
  }
  await removeKindCluster(cluster, kubeconfigPaths(kubeconfig)).catch((cause: unknown) => {
    throw new Error(`failed to delete cluster ${quoted(kindName)}: ${messageOf(cause)}`, { cause })
  })
  log(`Deleted nodes: ${quoted(cluster.nodes)}`)
}

/** Stops a cluster, and deletes its data and its entries in `kubeconfigs`. As in kind, containers are killed without a grace period. */
export async function removeKindCluster(cluster: KindCluster, kubeconfigs: readonly string[]): Promise<void> {
  const { name, dataDir } = cluster
  if ((await runningOf(cluster)) || findStarting(name)) await stopCluster(name, 0)
  await unregister(name)
  // A start that fails leaves an empty directory, or none.
  if (contentOf(dataDir) === 'other') {
    await rmdir(dataDir).catch(() => {})
    if (existsSync(dataDir)) log(`Kept "${dataDir}", because it is not a cluster's data directory that this version can read`)
    return removeRemains(dataDir)
  }
  const problems = await removeCluster({ name, dataDir: realPathOf(dataDir) }, { dataDir, kubeconfigs })
  if (problems.length > 0) throw new Error(problems.join('\n'))
}
