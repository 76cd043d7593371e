/** Converts the options `nodeCapacity` and `nodeKubeletArgs` to the settings of each node's kubelet. */
import { kubelet } from '../../kubernetes/flags/kubelet.js'
import { readValues, refuse, splitArguments } from '../../kubernetes/flags/parse.js'
import type { ClusterOptions } from './cluster-options.js'
import { flagSettings, type KubeletSettings } from './kubelet-settings.js'
import { allNodes, itemsByNode } from './node-config.js'
import { readCapacity } from './node-resources.js'
import type { ClusterSettings, ComponentSettings } from './options.js'

/** The kubelet flags that cannot be set for a single node, because other components depend on them or because they name files. */
export const clusterWideFlags: readonly string[] = ['cluster-dns', 'cluster-domain', 'config', 'feature-gates', 'pod-manifest-path']

/** Returns `components` with the kubelet settings of each node added. Throws 'InvalidOption'. */
export function withNodeKubelets(components: ComponentSettings, options: ClusterOptions, cluster: ClusterSettings): ComponentSettings {
  const option = (['nodeCapacity', 'nodeKubeletArgs'] as const).find((name) => options[name]?.length)
  if (!option) return components
  const hasOwnKubelets = components.hasKubelets && (cluster.runtime === 'sim' || cluster.nodes.length > 0)
  if (!hasOwnKubelets) refuse(option, `${option} applies to the nodes that the cluster starts itself, and it starts none`)
  const names = cluster.nodes.map(({ name }) => name)
  const sizes = itemsByNode(options, 'nodeCapacity', names)
  const flags = itemsByNode(options, 'nodeKubeletArgs', names)
  const capacity = readCapacity(sizes.get(allNodes) ?? [])
  const settingsOf = (node: string): KubeletSettings => ({
    ...readFlags(node, flags.get(node) ?? []),
    capacity: { ...capacity, ...readCapacity(sizes.get(node) ?? []) },
  })
  return {
    ...components,
    kubelet: { ...components.kubelet, capacity },
    nodeKubelets: Object.fromEntries(names.filter((node) => sizes.has(node) || flags.has(node)).map((node) => [node, settingsOf(node)])),
  }
}

function readFlags(node: string, items: readonly string[]): KubeletSettings {
  const values = readValues(kubelet, splitArguments(kubelet, items), [])
  const invalid = (flag: string, advice: string): never => refuse('nodeKubeletArgs', `nodeKubeletArgs sets ${flag} for ${node}; ${advice}`)
  if (values['node-labels']) invalid('node-labels', 'use nodeLabels (--node-label)')
  for (const flag of clusterWideFlags) if (flag in values) invalid(flag, 'it can be set only for all nodes, with kubelet (--kubelet-arg)')
  return flagSettings(values)
}
