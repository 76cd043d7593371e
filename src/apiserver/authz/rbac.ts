/**
 * The authorizer: members of system:masters may everything, nodes what node-authorizer.ts says, everybody what the roles
 * bound to them say. Decisions are made from the live objects in the cache.
 */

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
/** Users whose grants are remembered until a role or binding changes. */
const rememberedMax = 4096

export function createAuthorizer(lookup: Lookup): Authorizer {
  let policy: Policy | undefined
  let nodeRules: readonly PolicyRule[] = []
  const judgeNode = createNodeAuthorizer(lookup)
  const remembered = new Map<string, readonly Grant[]>()
  const forget = (): void => {
    policy = undefined
    remembered.clear()
  }
  for (const resource of rbacResources) lookup.subscribe({ group: rbacGroup, resource }, forget)

  function current(): Policy {
    if (policy) return policy
    nodeRules = rulesOfRole(lookup, { kind: 'ClusterRole', name: 'system:node' }, '') ?? []
    policy = buildPolicy(lookup)
    return policy
  }

  function grantsFor(user: User, namespace: string): readonly Grant[] {
    const key = `${user.name}\n${namespace}\n${user.groups.join('\n')}`
    const known = remembered.get(key)
    if (known) return known
    const grants = current().grantsFor(user, namespace)
    if (remembered.size >= rememberedMax) remembered.clear()
    remembered.set(key, grants)
    return grants
  }

  return {
    authorize(attributes) {
      const { user, resource } = attributes
      if (user.groups.includes(mastersGroup)) return { allowed: true, reason: '' }
      const bound = grantsFor(user, resource?.namespace ?? '')
      const asNode = judgeNode(attributes, nodeRules)
      if (asNode?.allowed) return asNode
      const decision = judge(bound, attributes)
      if (decision.allowed || !asNode?.reason) return decision
      return { allowed: false, reason: decision.reason === '' ? asNode.reason : `${asNode.reason}\n${decision.reason}` }
    },
    rulesFor(user, namespace) {
      const granted = grantsFor(user, namespace).flatMap(({ rules }) => rules)
      return user.groups.includes(mastersGroup) && granted.length === 0 ? everything : granted
    },
  }
}

function judge(grants: readonly Grant[], attributes: Attributes): Decision {
  const problems: string[] = []
  for (const { rules, describes, problem } of grants) {
    for (const rule of rules) if (ruleAllows(rule, attributes)) return { allowed: true, reason: `RBAC: allowed by ${describes}` }
    if (problem !== undefined && !problems.includes(problem)) problems.push(problem)
  }
  if (problems.length === 0) return { allowed: false, reason: '' }
  return { allowed: false, reason: `RBAC: ${problems.length === 1 ? problems[0] : `[${problems.join(', ')}]`}` }
}
