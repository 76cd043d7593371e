/**
 * The built-in authorizer, which combines the Node and RBAC modes. It allows everything for system:masters, then tries node-authorizer.ts,
 * then the user's role bindings. It reads the RBAC objects from the watch cache.
 */

import type { Gates } from '../../api/gates/history.js'
import { mastersGroup } from '../authn/user.js'
import type { User } from '../pipeline/request.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { Attributes, Authorizer, Decision, PolicyRule } from './authorizer.js'
import { createNodeAuthorizer } from './node-authorizer.js'
import { buildPolicy, type Grant, type Policy, rbacGroup, rulesOfRole } from './policy.js'
import { ruleAllows } from './rules.js'

const everything: readonly PolicyRule[] = [
  { verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
  { verbs: ['*'], nonResourceURLs: ['*'] },
]
const rbacResources = ['roles', 'clusterroles', 'rolebindings', 'clusterrolebindings']
/** The size of the grant cache, which is cleared whenever a role or binding changes. */
const maxCachedUsers = 4096

export function createAuthorizer(lookup: Lookup, gates: Gates = {}): Authorizer {
  let policy: Policy | undefined
  let nodeRules: readonly PolicyRule[] = []
  const authorizeNode = createNodeAuthorizer(lookup, gates)
  const grantCache = new Map<string, readonly Grant[]>()
  const invalidate = (): void => {
    policy = undefined
    grantCache.clear()
  }
  for (const resource of rbacResources) lookup.subscribe({ group: rbacGroup, resource }, invalidate)

  function current(): Policy {
    if (policy) return policy
    nodeRules = rulesOfRole(lookup, { kind: 'ClusterRole', name: 'system:node' }, '') ?? []
    policy = buildPolicy(lookup)
    return policy
  }

  function grantsFor(user: User, namespace: string): readonly Grant[] {
    const key = `${user.name}\n${namespace}\n${user.groups.join('\n')}`
    const known = grantCache.get(key)
    if (known) return known
    const grants = current().grantsFor(user, namespace)
    if (grantCache.size >= maxCachedUsers) grantCache.clear()
    grantCache.set(key, grants)
    return grants
  }

  return {
    authorize(attributes) {
      const { user, resource } = attributes
      if (user.groups.includes(mastersGroup)) return { allowed: true, reason: '' }
      const bound = grantsFor(user, resource?.namespace ?? '')
      const nodeDecision = authorizeNode(attributes, nodeRules)
      if (nodeDecision?.allowed) return nodeDecision
      const decision = authorizeByGrants(bound, attributes)
      if (decision.allowed || !nodeDecision?.reason) return decision
      return { allowed: false, reason: decision.reason === '' ? nodeDecision.reason : `${nodeDecision.reason}\n${decision.reason}` }
    },
    rulesFor(user, namespace) {
      const granted = grantsFor(user, namespace).flatMap(({ rules }) => rules)
      return user.groups.includes(mastersGroup) && granted.length === 0 ? everything : granted
    },
  }
}

function authorizeByGrants(grants: readonly Grant[], attributes: Attributes): Decision {
  const problems: string[] = []
  for (const { rules, describes, problem } of grants) {
    for (const rule of rules) if (ruleAllows(rule, attributes)) return { allowed: true, reason: `RBAC: allowed by ${describes}` }
    if (problem !== undefined && !problems.includes(problem)) problems.push(problem)
  }
  if (problems.length === 0) return { allowed: false, reason: '' }
  return { allowed: false, reason: `RBAC: ${problems.length === 1 ? problems[0] : `[${problems.join(', ')}]`}` }
}
