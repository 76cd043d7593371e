/** The nodes from which a PersistentVolume can be used, by its node affinity and its zone labels. */
import type { Labels } from '../meta/labels.js'
import { matchesNodeSelector } from '../meta/node-selector.js'
import type { PersistentVolume } from '../types/core-v1.js'
import type { NodeView } from './node-info.js'

const betaPrefix = 'failure-domain.beta.kubernetes.io/'
const stablePrefix = 'topology.kubernetes.io/'
const topologyKeys = [betaPrefix, stablePrefix].flatMap((prefix) => [`${prefix}zone`, `${prefix}region`])

export interface Topology {
  readonly key: string
  readonly values: readonly string[]
}

export function zonesOf(labels: Labels | undefined): Topology[] {
  // A volume in several zones separates them with two underscores.
  return topologyKeys.map((key) => ({ key, values: (labels?.[key] ?? '').split('__') })).filter(({ values }) => !values.includes(''))
}

export function isInZones(labels: Labels, zones: readonly Topology[]): boolean {
  // A node without topology labels belongs to a single-zone cluster.
  if (!topologyKeys.some((key) => key in labels)) return true
  const admits = ({ key, values }: Topology) => values.includes(labels[key] ?? labels[key.replace(betaPrefix, stablePrefix)] ?? '')
  return zones.every(admits)
}

export function reaches({ node }: NodeView, { spec }: PersistentVolume): boolean {
  const { required } = spec?.nodeAffinity ?? {}
  return !required || matchesNodeSelector(required, node)
}
