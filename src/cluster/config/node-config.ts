/** The labels and taints of single nodes: the options `nodeLabels` and `nodeTaints`. */
import type { Taint } from '../../api/types/core-v1.js'
import { CodedError } from '../../base/errors.js'
import type { ClusterOptions } from './cluster-options.js'

export interface NodeConfig {
  readonly labels: Readonly<Record<string, string>>
  readonly taints: readonly Taint[]
}

/** Throws 'InvalidOption'. The API server checks the parts. */
export function taintOf(taint: Taint | string): Taint {
  if (typeof taint !== 'string') return taint
  const [, key, value, effect] = /^([^=:]+)(?:=([^:]*))?:(\w+)$/.exec(taint) ?? []
  if (!key || !effect) throw new CodedError('InvalidOption', `taint "${taint}" must have the form KEY[=VALUE]:EFFECT`)
  return { key, ...(value && { value }), effect } as Taint
}

const forms = {
  nodeLabels: { text: 'NODE:KEY=VALUE', pattern: /^([^:=]+):([^=]+=[^=]*)$/ },
  nodeTaints: { text: 'NODE:KEY[=VALUE]:EFFECT', pattern: /^([^:=]+):([^:=][^:]*:\w+)$/ },
}

/** By node name. Throws 'InvalidOption'. */
export function nodeConfigsOf(options: ClusterOptions, names: readonly string[]): Record<string, NodeConfig> {
  const read = (option: keyof typeof forms) =>
    (options[option] ?? []).map((item) => {
      const [, node = '', text = ''] = forms[option].pattern.exec(item) ?? []
      if (names.includes(node)) return { node, text }
      const problem = node ? `but "${node}" is not among the cluster's ${names.length} nodes` : `it must be ${forms[option].text}`
      throw new CodedError('InvalidOption', `Cannot start a cluster: ${option} has "${item}", ${problem}`, { details: { option } })
    })
  const [labels, taints] = [read('nodeLabels'), read('nodeTaints')]
  const configOf = (name: string): NodeConfig => ({
    labels: Object.fromEntries(labels.filter(({ node }) => node === name).map(({ text }) => text.split('='))),
    taints: taints.filter(({ node }) => node === name).map(({ text }) => taintOf(text)),
  })
  return Object.fromEntries([...new Set([...labels, ...taints].map(({ node }) => node))].map((name) => [name, configOf(name)]))
}

/** The labels for a kubelet's configuration: those of every node, with the node's own where the kubelet would otherwise overwrite them. */
export function kubeletLabelsOf(own: NodeConfig['labels'], common: NodeConfig['labels'] = {}): NodeConfig['labels'] {
  const isKubelets = (key: string): boolean => /^(beta\.)?kubernetes\.io\/(hostname|os|arch)$/.test(key) || common[key] !== undefined
  return { ...common, ...Object.fromEntries(Object.entries(own).filter(([key]) => isKubelets(key))) }
}
