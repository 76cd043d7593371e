/**
 * Fills each ClusterRole that has an aggregationRule with the rules of the roles that it selects (pkg/controller/clusterroleaggregation).
 */

import { canonicalJson } from '../../api/meta/equality.js'
import type { ClusterRole, PolicyRule } from '../../api/types/rbac-v1.js'
import { clusterRoles } from '../../client/resources.js'
import type { Controller } from '../framework/controller.js'
import { matcherOf } from '../framework/selector.js'
import { clusterRoleAggregationDefinition } from './definition.js'

const { name } = clusterRoleAggregationDefinition

export const clusterRoleAggregationController: Controller = {
  name,
  start(kit) {
    const roles = kit.watch(clusterRoles)
    // Any role can contribute to any aggregated role. There are few of those, so enqueue them all.
    const enqueueAll = () => {
      for (const { metadata, aggregationRule } of roles.cache.list()) if (aggregationRule) kit.queue.add(metadata.name)
    }
    roles.addHandler({ add: enqueueAll, update: enqueueAll, delete: enqueueAll })
    return async (key, kit) => {
      const role = roles.cache.get(key)
      if (!role?.aggregationRule) return undefined
      const rules = aggregatedRules(role, roles.cache.list())
      if (canonicalJson(rules) === canonicalJson(role.rules)) return undefined
      const { apiVersion, kind, metadata } = role
      // Server-side apply makes this controller the manager of the rules and of no other field.
      const applied = await kit.client.apply(
        clusterRoles,
        { apiVersion, kind, metadata: { name: metadata.name }, rules },
        { fieldManager: name, force: true },
      )
      kit.writes.wrote(key, roles, applied)
      return undefined
    }
  },
}

/** Returns the deduplicated rules of all selected roles, ordered by selector and then by role name. */
export function aggregatedRules(role: ClusterRole, all: readonly ClusterRole[]): PolicyRule[] {
  const rules = new Map<string, PolicyRule>()
  const others = all
    .filter(({ metadata }) => metadata.name !== role.metadata.name)
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
  for (const selector of role.aggregationRule?.clusterRoleSelectors ?? []) {
    const matches = matcherOf(selector)
    for (const other of others)
      if (matches(other.metadata.labels))
        for (const rule of other.rules ?? []) if (!rules.has(canonicalJson(rule))) rules.set(canonicalJson(rule), rule)
  }
  return [...rules.values()]
}
