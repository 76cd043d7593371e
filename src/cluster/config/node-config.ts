/** The options that name single nodes, and the labels and taints that they give. */

import { CodedError } from '../../base/errors.js'
import type { Taint } from '../../kubernetes/api/types/core-v1.js'
import type { ClusterOptions } from './cluster-options.js'

export interface NodeConfig {
  readonly labels: Readonly<Record<string, string>>
  readonly taints: readonly Taint[]
}

/** Parses 'KEY[=VALUE]:EFFECT'. Throws 'InvalidOption' for another form; the API server validates the three parts. */
export function taintOf(taint: Taint | string): Taint {
  if (typeof taint !== 'string') return taint
  const [, key, value, effect] = /^([^=:]+)(?:=([^:]*))?:(\w+)$/.exec(taint) ?? []
  if (!key || !effect) throw new CodedError('InvalidOption', `taint "${taint}" must have the form KEY[=VALUE]:EFFECT`)
  return { key, ...(value && { value }), effect } as Taint
}

/** The syntax of each option's items. A pattern captures the node's name, and then its setting. */
const itemForms = {
  nodeLabels: { syntax: 'NODE:KEY=VALUE', pattern: /^([^:=]+):([^=]+=[^=]*)$/ },
  nodeTaints: { syntax: 'NODE:KEY[=VALUE]:EFFECT', pattern: /^([^:=]+):([^:=][^:]*:\w+)$/ },
  nodeCapacity: { syntax: '[NODE:]RESOURCE=QUANTITY', pattern: /^(?:([^:=]+):)?([^:=]+=[^=]*)$/ },
  nodeKubeletArgs: { syntax: 'NODE:NAME=VALUE', pattern: /^([^:=]+):(.+)$/ },
}

/** The key of the items that name no node. */
export const allNodes = ''

/** Groups an option's items by node: 'node-2:tier=db' becomes 'tier=db' under 'node-2'. Throws 'InvalidOption'. */
export function itemsByNode(options: ClusterOptions, option: keyof typeof itemForms, nodeNames: readonly string[]): Map<string, string[]> {
  const { syntax, pattern } = itemForms[option]
  const byNode = new Map<string, string[]>()
  for (const item of options[option] ?? []) {
    const invalid = (problem: string): CodedError =>
      new CodedError('InvalidOption', `Cannot start a cluster: ${option} has "${item}", ${problem}`, { details: { option } })
    const [, node = allNodes, setting] = pattern.exec(item) ?? []
    if (!setting) throw invalid(`it must be ${syntax}`)
    if (node !== allNodes && !nodeNames.includes(node)) throw invalid(`but "${node}" is not among the cluster's ${nodeNames.length} nodes`)
    byNode.set(node, [...(byNode.get(node) ?? []), setting])
  }
  return byNode
}

/** The labels and taints of each node that has any, by node name. Throws 'InvalidOption'. */
export function nodeConfigsOf(options: ClusterOptions, nodeNames: readonly string[]): Record<string, NodeConfig> {
  const labelsByNode = itemsByNode(options, 'nodeLabels', nodeNames)
  const taintsByNode = itemsByNode(options, 'nodeTaints', nodeNames)
  const configs: Record<string, NodeConfig> = {}
  for (const node of new Set([...labelsByNode.keys(), ...taintsByNode.keys()])) {
    const labels = labelsByNode.get(node) ?? []
    const taints = taintsByNode.get(node) ?? []
    configs[node] = { labels: Object.fromEntries(labels.map((label) => label.split('='))), taints: taints.map(taintOf) }
  }
  return configs
}

/** The labels that every kubelet sets without being configured to. */
const builtInLabel = /^(beta\.)?kubernetes\.io\/(hostname|os|arch)$/

/**
 * The labels to configure one node's kubelet with.
 *
 * A node's own labels are written straight to its Node. The kubelet then adds its built-in labels and those common to all nodes, which
 * would overwrite an own label with the same key. So for those keys, the kubelet is given the node's own value.
 */
export function kubeletLabelsOf(own: NodeConfig['labels'], common: NodeConfig['labels'] = {}): NodeConfig['labels'] {
  const isSetByKubelet = (key: string): boolean => builtInLabel.test(key) || common[key] !== undefined
  const overrides = Object.entries(own).filter(([key]) => isSetByKubelet(key))
  return { ...common, ...Object.fromEntries(overrides) }
}
