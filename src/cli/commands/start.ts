/** `troupe start`: `troupe up --detach`, with the cluster as kubectl's current context. */
import { basename, dirname, resolve } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { contentOf } from '../../cluster/threads/drivers/delete-data-dir.js'
import { currentContextOf, kubectlFiles } from '../../cluster/threads/pki/drivers/kubeconfig-file.js'
import { recordReplaced } from '../../cluster/threads/pki/drivers/merged-kubeconfigs.js'
import { isBackgroundProcess } from '../detach.js'
import { knownClusters } from '../local-clusters/known-clusters.js'
import type { UpFlags } from '../up-options.js'
import { configOf, upWith } from './up.js'

/**
 * Whether this is the kubeconfig in a cluster's data directory. Each start rewrites that file, so no other cluster may be merged into it.
 */
const isClustersOwn = (path: string): boolean => basename(path) === 'kubeconfig' && contentOf(dirname(path)) === 'cluster'

export async function start(given: UpFlags): Promise<number> {
  const config = await configOf(given)
  const files = kubectlFiles()
  const [first] = files
  const path = given.kubeconfig || config.file.kubeconfig || (first && isClustersOwn(first) ? kubectlFiles('')[0] : first)
  if (!path) throw new CodedError('InvalidOption', 'Cannot find your kubeconfig, because there is no home directory. Use --kubeconfig')
  const kubeconfig = resolve(path)
  // kubectl takes the current context from the first of its files that has one.
  const isFound = kubeconfig === first
  const flags: UpFlags = { ...config.flags, kubeconfig, detach: true, start: { isFound } }
  if (isBackgroundProcess()) return upWith({ ...config, flags }, [])
  const replaced = currentContextOf(isFound ? files : [kubeconfig])
  return upWith({ ...config, flags }, [], async ({ dataDir, ephemeral }) => {
    const context = currentContextOf([kubeconfig])
    const isRestorable = context !== replaced && !ephemeral
    const others = isRestorable ? (await knownClusters()).map((one) => one.dataDir) : []
    if (isRestorable) await recordReplaced(dataDir, kubeconfig, replaced, others)
    const instead = replaced && context !== replaced ? `, in place of "${replaced}"` : ''
    process.stderr.write(`${isFound ? 'kubectl uses' : `"${kubeconfig}" has`} the context "${context}"${instead}.\n`)
  })
}
