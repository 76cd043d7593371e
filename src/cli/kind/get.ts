/** `kind get clusters`, `nodes` and `kubeconfig`. */
import { toYaml } from '../../kubernetes/api/codec/yaml-text.js'
import { findKindCluster, kindClusters } from '../local-clusters/kind-record.js'
import { kubeconfigOf, nodesOf, notRunning, runningOf } from './clusters.js'
import type { CommandLine } from './command-line.js'
import { log, printLines, quoted } from './output.js'

const printOr = (lines: readonly string[], otherwise: string): void => (lines.length > 0 ? printLines(lines) : log(otherwise))

/** Lists the clusters, including stopped ones, as kind does. A script may go on to use a stopped cluster, so each gets a warning. */
export async function getClusters(): Promise<void> {
  const clusters = kindClusters()
  for (const cluster of clusters) if (!(await runningOf(cluster))) log(`Warning: ${notRunning(cluster)}`)
  const names = clusters.map(({ kindName }) => kindName)
  printOr(names, 'No kind clusters found.')
}

export async function getNodes({ kindName, flags }: CommandLine): Promise<void> {
  if (flags['all-clusters']) return printOr((await Promise.all(kindClusters().map(nodesOf))).flat(), 'No kind nodes for any cluster.')
  const cluster = findKindCluster(kindName)
  printOr(cluster ? await nodesOf(cluster) : [], `No kind nodes found for cluster ${quoted(kindName)}.`)
}

/** Prints the kubeconfig as YAML in kind's layout, because scripts edit the output with sed. */
export async function getKubeconfig({ kindName, flags }: CommandLine): Promise<void> {
  const { text } = await kubeconfigOf(kindName, flags.internal)
  printLines([toYaml(JSON.parse(text))])
}
