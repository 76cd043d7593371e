/**
 * Fills each ClusterRole that has an aggregationRule with the rules of the roles that it selects (pkg/controller/clusterroleaggregation).
 */

import { aggregatedRules } from '../../api/meta/aggregated-rules.js'
import { canonicalJson } from '../../api/meta/equality.js'
import { clusterRoles } from '../../client/resources.js'
import type { Controller } from '../framework/controller.js'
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
        { apiVersion, kind, metadata: { name: metadata.name }, ...(rules?.length && { rules }) },
        { fieldManager: name, force: true },
      )
      kit.writes.wrote(key, roles, applied)
      return undefined
    }
  },
}
