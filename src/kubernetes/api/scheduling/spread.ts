/** Counts the pods of topology spread constraints by domain. */
import { type LabelQuery, matchesLabels, requirement } from '../meta/labels.js'
import { matchesRequiredNodeAffinity } from '../meta/node-selector.js'
import type { Node, TopologySpreadConstraint } from '../types/core-v1.js'
import type { NodeView } from './node-info.js'
import { type PodInfo, podMatches, queryOf } from './pod-info.js'
import { untoleratedTaint } from './taints.js'

export interface Constraint {
  readonly key: string
  readonly maxSkew: number
  readonly minDomains: number
  readonly query: LabelQuery
  readonly honorAffinity: boolean
  readonly honorTaints: boolean
}

/** The number of pods that match a constraint, by domain. */
export interface Spread {
  readonly constraint: Constraint
  readonly pods: Map<string, number>
  /** The cached minimum over all domains, or undefined if it must be recomputed. */
  least: number | undefined
}

export function constraint(
  given: TopologySpreadConstraint,
  labels: Readonly<Record<string, string>>,
  query = queryOf(given.labelSelector),
): Constraint {
  const keys = (given.matchLabelKeys ?? []).filter((key) => Object.hasOwn(labels, key))
  return {
    key: given.topologyKey,
    maxSkew: given.maxSkew,
    minDomains: given.minDomains ?? 1,
    query: query === 'nothing' ? query : [...query, ...keys.map((key) => requirement(key, '=', [labels[key] ?? '']))],
    honorAffinity: (given.nodeAffinityPolicy ?? 'Honor') === 'Honor',
    honorTaints: given.nodeTaintsPolicy === 'Honor',
  }
}

/** A node counts only if it has the topology keys of all the constraints. */
export function countSpreads(constraints: readonly Constraint[], pod: PodInfo, nodes: readonly NodeView[]): Spread[] {
  const spreads = constraints.map((constraint): Spread => ({ constraint, pods: new Map(), least: undefined }))
  for (const node of nodes) {
    if (!hasKeys(node.labels, constraints)) continue
    for (const { constraint, pods } of spreads)
      if (includes(constraint, pod, node.node)) bump(pods, node.labels[constraint.key] ?? '', matching(node, pod, constraint))
  }
  return spreads
}

/** Whether the domain stays within maxSkew if it gets the pod. */
export function hasRoom(spread: Spread, pod: PodInfo, domain: string): boolean {
  const self = matchesLabels(spread.constraint.query, pod.labels) ? 1 : 0
  return (spread.pods.get(domain) ?? 0) + self - least(spread) <= spread.constraint.maxSkew
}

/** Returns the fewest matching pods in any domain, or 0 if there are fewer domains than minDomains. */
export function least(spread: Spread): number {
  if (spread.pods.size < spread.constraint.minDomains) return 0
  return (spread.least ??= Math.min(...spread.pods.values()))
}

/** Applies the constraint's node inclusion policies. */
export function includes({ honorAffinity, honorTaints }: Constraint, { pod }: PodInfo, node: Node): boolean {
  if (honorAffinity && !matchesRequiredNodeAffinity(pod, node)) return false
  return !honorTaints || untoleratedTaint(node.spec?.taints, pod.spec?.tolerations) === undefined
}

export function hasKeys(labels: Readonly<Record<string, string>>, constraints: readonly Constraint[]): boolean {
  return constraints.every(({ key }) => Object.hasOwn(labels, key))
}

export function matching({ equivalentPods }: NodeView, { namespace }: PodInfo, { query }: Constraint): number {
  // As upstream, an empty selector counts no pods.
  if (query.length === 0) return 0
  let total = 0
  for (const { pod, count } of equivalentPods.values()) if (!pod.terminating && podMatches(pod, namespace, query)) total += count
  return total
}

export function bump(pods: Map<string, number>, domain: string, by: number): void {
  pods.set(domain, (pods.get(domain) ?? 0) + by)
}
