import type { ClusterRole, PolicyRule } from '../types/rbac-v1.js'
import { canonicalJson } from './equality.js'
import { labelSelectorQuery, matchesLabels } from './labels.js'

/** Returns the deduplicated rules of all selected roles, ordered by selector and then by role name. */
export function aggregatedRules(role: ClusterRole, all: readonly ClusterRole[]): PolicyRule[] {
  const rules = new Map<string, PolicyRule>()
  const others = all
    .filter(({ metadata }) => metadata.name !== role.metadata.name)
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
  const unselected = new Set(others)
  for (const selector of role.aggregationRule?.clusterRoleSelectors ?? []) {
    const query = labelSelectorQuery(selector)
    for (const other of unselected) {
      if (!matchesLabels(query, other.metadata.labels)) continue
      unselected.delete(other)
      for (const rule of other.rules ?? []) rules.set(canonicalJson(rule), rule)
    }
  }
  return [...rules.values()]
}
