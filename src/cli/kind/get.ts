/** `kind get clusters`, `nodes` and `kubeconfig`. */
import { toYaml } from '../../api/codec/yaml-text.js'
import { findKindCluster, kindClusters } from '../../local-clusters/kind-record.js'
import { kubeconfigOf, nodesOf } from './clusters.js'
import type { CommandLine } from './command-line.js'
import { log, printLines, quoted } from './output.js'

const printOr = (lines: readonly string[], otherwise: string): void => (lines.length > 0 ? printLines(lines) : log(otherwise))

export function getClusters(): void {
  const names = kindClusters().map(({ kindName }) => kindName)
  printOr(names, 'No kind clusters found.')
}

export async function getNodes({ kindName, flags }: CommandLine): Promise<void> {
  if (flags['all-clusters']) return printOr((await Promise.all(kindClusters().map(nodesOf))).flat(), 'No kind nodes for any cluster.')
  const cluster = findKindCluster(kindName)
  printOr(cluster ? await nodesOf(cluster) : [], `No kind nodes found for cluster ${quoted(kindName)}.`)
}

/** It has kind's layout, because scripts edit it with sed. */
export async function getKubeconfig({ kindName, flags }: CommandLine): Promise<void> {
  const { text } = await kubeconfigOf(kindName, flags.internal)
  printLines([toYaml(JSON.parse(text))])
}
