/** `troupe delete`. */
import { existsSync, lstatSync, readdirSync, statSync } from 'node:fs'
import { rm, rmdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { shellOf } from '../../base/shell.js'
import { peekState } from '../../cluster/threads/drivers/data-dir.js'
import { contentOf, deleteDataDir } from '../../cluster/threads/drivers/delete-data-dir.js'
import { currentContextOf, kubectlFiles } from '../../cluster/threads/pki/drivers/kubeconfig-file.js'
import { type EarlierContext, earlierContexts, removeMerged } from '../../cluster/threads/pki/drivers/merged-kubeconfigs.js'
import { originalOf } from '../container/copies.js'
import { exitCodes } from '../exit-codes.js'
import { containerOf, removeFromEngine } from '../local-clusters/container-record.js'
import { removeKindRecord } from '../local-clusters/kind-record.js'
import { dataDirOf, type KnownCluster, knownClusters, realPathOf, removeFromIndex } from '../local-clusters/known-clusters.js'
import { defaultDataDir, find, findStarting, unregister } from '../local-clusters/registry.js'
import { down } from './inspect.js'

export interface DeleteOptions {
  readonly name: string
  readonly dataDir?: string
  readonly kubeconfig?: string
  readonly gracePeriod?: number
}

const report = (line: string): void => void process.stderr.write(`${line}\n`)

/** Troupe does not select the earlier context itself, because commands that were meant for the deleted cluster would then go there. */
function reportEarlier({ path, context }: EarlierContext): void {
  if (currentContextOf([path]) !== '') return
  const flags = kubectlFiles()[0] === path ? [] : ['--kubeconfig', path]
  const command = ['kubectl', 'config', 'use-context', context, ...flags].map(shellOf(process).word).join(' ')
  report(`No context is selected. To go back to "${context}", run:\n  ${command}`)
}

/** Succeeds if there is no such cluster, so that it can be repeated. */
export async function deleteCluster(options: DeleteOptions): Promise<number> {
  if (options.dataDir === '') throw new CodedError('InvalidOption', 'Cannot delete a cluster: --data-dir is empty')
  const cluster = options.dataDir === undefined ? await findByName(options.name) : await findByDirectory(options.dataDir)
  if (!cluster) {
    report(options.dataDir === undefined ? `There is no cluster "${options.name}"` : `There is no cluster in "${options.dataDir}"`)
    return exitCodes.ok
  }
  const { name, registration } = cluster
  const kubeconfigs = [options.kubeconfig, registration?.kubeconfig].flatMap((path) => path || [])
  const earlier = await earlierContexts(cluster.dataDir)
  if (registration) await down({ ...options, name })
  // A temporary cluster has removed its directory.
  const problems = registration?.ephemeral
    ? []
    : await removeCluster(cluster, { dataDir: options.dataDir ?? registration?.dataDir ?? dataDirOf(name), kubeconfigs })
  await unregister(name)
  report(`Deleted cluster "${name}"`)
  for (const one of earlier) reportEarlier(one)
  if (problems.length > 0) throw new CodedError('FileUnusable', problems.join('\n'))
  return exitCodes.ok
}

/**
 * Deletes a stopped cluster. `given.dataDir` is the path by which it was started, which may be a link. Resolves with a message for each
 * kubeconfig that keeps its entries.
 */
export async function removeCluster(
  { dataDir }: KnownCluster,
  given: { readonly dataDir: string; readonly kubeconfigs: readonly string[] },
): Promise<string[]> {
  const problems: string[] = []
  const paths = [dataDir, resolve(given.dataDir)].filter((path) => realPathOf(path) === dataDir)
  const known = (await knownClusters()).map((one) => one.dataDir)
  const kept = await deleteDataDir(dataDir, async () => {
    await removeVolume(dataDir)
    for (const path of paths) await removeCompanions(path)
    problems.push(...(await removeMerged(dataDir, given.kubeconfigs, known)))
  })
  if (kept.length > 0)
    report(`Kept "${dataDir}", because it has other files: ${kept.slice(0, 5).join(', ')}${kept.length > 5 ? ', ...' : ''}`)
  for (const path of paths) {
    await removeRemains(path)
    if (!existsSync(path)) await rm(path, { force: true })
  }
  await removeFromIndex(dataDir)
  return problems
}

async function findByName(name: string): Promise<KnownCluster | undefined> {
  if (findStarting(name)) await down({ name })
  const [cluster, ...others] = (await knownClusters()).filter((one) => one.name === name)
  if (cluster && others.length > 0) {
    const choices = [cluster, ...others].map(({ dataDir }) => `\n  --data-dir ${shellOf(process).word(dataDir)}`).join('')
    throw new CodedError('InvalidOption', `Cannot delete cluster "${name}": several have this name. Choose one with${choices}`)
  }
  if (cluster) return cluster
  if (await find(name)) throw new CodedError('InvalidOption', `Cannot delete "${name}": it is a joined node. Use "troupe leave"`)
  await unregister(name)
  // A first start that failed leaves its log.
  if (/^[-a-z0-9]+$/.test(name)) await removeRemains(defaultDataDir(name))
  return undefined
}

async function findByDirectory(path: string): Promise<KnownCluster | undefined> {
  const dataDir = realPathOf(path)
  const isEmpty = !existsSync(dataDir) || (statSync(dataDir).isDirectory() && readdirSync(dataDir).length === 0)
  if (isEmpty) {
    await removeFromIndex(dataDir)
    return undefined
  }
  return (await knownClusters()).find((one) => one.dataDir === dataDir) ?? { name: dataDir, dataDir }
}

/** The data of a cluster that was started with --in. If the engine cannot be reached, nothing is deleted. */
async function removeVolume(dataDir: string): Promise<void> {
  const container = containerOf(dataDir)
  const original = originalOf(dataDir)
  if (original) return report(`Kept the volume "${container?.name}", because the cluster in "${original}" uses it`)
  if (container && !(await removeFromEngine(container)))
    report(`Warning: ${container.engine} has no volume "${container.name}". If another context or machine has it, remove it there`)
}

/** What lies beside a data directory: the node of `--runtime cri`, and the log of `--detach`. */
async function removeCompanions(dataDir: string): Promise<void> {
  if (peekState(dataDir)['multiHost'] && contentOf(`${dataDir}.node`) === 'node')
    await (await import('../../library/join.js')).leaveCluster({ dataDir: `${dataDir}.node` })
  await removeLog(dataDir)
}

async function removeLog(dataDir: string): Promise<void> {
  const dir = `${dataDir}.log`
  if (!lstatSync(dir, { throwIfNoEntry: false })?.isDirectory()) return
  for (const name of ['up.log', 'up.log.1']) await rm(join(dir, name), { force: true })
  await rmdir(dir).catch(() => {})
}

/** Removes the record of the `kind` command and the start's log. Call it once the data is gone, so that a failed deletion can be retried. */
export async function removeRemains(dataDir: string): Promise<void> {
  removeKindRecord(dataDir)
  await removeLog(dataDir)
}
