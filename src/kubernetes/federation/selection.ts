/** Which policies select a template, and which members an affinity selects. */
import { matcherOf } from '../controllers/framework/selector.js'
import type { ClusterAffinity, Manifest, MemberCluster, OverridePolicy, PropagationPolicy, ResourceSelector } from './resources.js'

export function matchesCluster(
  { metadata }: MemberCluster,
  { clusterNames = [], exclude = [], labelSelector = {} }: ClusterAffinity = {},
): boolean {
  if (exclude.includes(metadata.name)) return false
  return (clusterNames.length === 0 || clusterNames.includes(metadata.name)) && matcherOf(labelSelector)(metadata.labels)
}

/** Karmada's implicit priority: 3 for a match by name, 2 by labels, 1 by kind alone, and 0 for no match. */
function specificity(selectors: readonly ResourceSelector[], { apiVersion, kind, metadata }: Manifest): number {
  const ranks = selectors.map((selector) => {
    if (selector.apiVersion !== apiVersion || selector.kind !== kind) return 0
    if (selector.namespace && selector.namespace !== metadata.namespace) return 0
    if (selector.name) return selector.name === metadata.name ? 3 : 0
    if (selector.labelSelector) return matcherOf(selector.labelSelector)(metadata.labels) ? 2 : 0
    return 1
  })
  return Math.max(0, ...ranks)
}

export const byName = (a: { metadata: { name: string } }, b: { metadata: { name: string } }): number =>
  a.metadata.name < b.metadata.name ? -1 : 1

/** `versions` is one template in each API version that is watched. The policy that has `claimed` it keeps it while it matches. */
export function choosePolicy(
  policies: readonly PropagationPolicy[],
  versions: readonly Manifest[],
  claimed: string | undefined,
): { policy: PropagationPolicy; template: Manifest } | undefined {
  const matches = policies
    .flatMap((policy) => versions.map((template) => ({ policy, template, rank: specificity(policy.spec.resourceSelectors, template) })))
    .filter(({ rank }) => rank > 0)
    .sort((a, b) => b.policy.spec.priority - a.policy.spec.priority || b.rank - a.rank || byName(a.policy, b.policy))
  return matches.find(({ policy }) => policy.metadata.name === claimed) ?? matches[0]
}

/** In the order of application: the most specific comes last, so it wins. */
export function overridesFor(policies: readonly OverridePolicy[], template: Manifest): OverridePolicy[] {
  const rank = ({ spec }: OverridePolicy): number => (spec.resourceSelectors?.length ? specificity(spec.resourceSelectors, template) : 1)
  return policies.filter((policy) => rank(policy) > 0).sort((a, b) => rank(a) - rank(b) || byName(a, b))
}
