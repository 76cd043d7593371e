/**
 * Indexes all RBAC roles and bindings by subject. The index is built in one pass from the watch cache and discarded when any of those
 * objects changes, so there are no incremental updates to get wrong.
 *
 * Aggregated ClusterRoles are resolved here from their selectors, so they work before, or without, the aggregation controller.
 */
import { labelSelectorQuery, matchesLabels } from '../../api/meta/labels.js'
import type { KubeObject, LabelSelector } from '../../api/meta/object.js'
import { serviceAccountUserName } from '../authn/user.js'
import type { User } from '../pipeline/request.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { PolicyRule } from './authorizer.js'

export const rbacGroup = 'rbac.authorization.k8s.io'

/** The rules that one binding grants to one subject. */
export interface Grant {
  readonly rules: readonly PolicyRule[]
  /** The reason that SubjectAccessReview reports: `ClusterRoleBinding "x" of ClusterRole "y" to User "z"`. */
  readonly describes: string
  /** Set if the binding's role does not exist. */
  readonly problem?: string
}

export interface Policy {
  /** Returns a user's cluster-wide grants, followed by those in `namespace` unless it is ''. */
  grantsFor(user: User, namespace: string): readonly Grant[]
}

interface Subject {
  readonly kind: string
  readonly name: string
  readonly namespace?: string
}

interface RoleRef {
  readonly kind: string
  readonly name: string
}

type GrantsBySubject = Map<string, Grant[]>

export function buildPolicy(lookup: Lookup): Policy {
  const roles = readRoles(lookup)
  const cluster: GrantsBySubject = new Map()
  const byNamespace = new Map<string, GrantsBySubject>()
  for (const binding of lookup.list({ group: rbacGroup, resource: 'clusterrolebindings' })) addBinding(cluster, binding, '', roles)
  for (const binding of lookup.list({ group: rbacGroup, resource: 'rolebindings' })) {
    const namespace = binding.metadata.namespace ?? ''
    let grants = byNamespace.get(namespace)
    if (!grants) byNamespace.set(namespace, (grants = new Map()))
    addBinding(grants, binding, namespace, roles)
  }
  return {
    grantsFor(user, namespace) {
      const local = namespace === '' ? undefined : byNamespace.get(namespace)
      const found: Grant[] = []
      for (const grants of local ? [cluster, local] : [cluster]) {
        found.push(...(grants.get(`User:${user.name}`) ?? []))
        for (const group of user.groups) found.push(...(grants.get(`Group:${group}`) ?? []))
      }
      return found
    },
  }
}

/** Resolves the roleRef of a binding in `namespace` ('' for a ClusterRoleBinding). Returns undefined if the role does not exist. */
export function rulesOfRole(lookup: Lookup, { kind, name }: RoleRef, namespace: string): readonly PolicyRule[] | undefined {
  return readRoles(lookup).rulesOf({ kind, name }, namespace)
}

interface Roles {
  rulesOf(ref: RoleRef, namespace: string): readonly PolicyRule[] | undefined
}

function readRoles(lookup: Lookup): Roles {
  const clusterRoles = lookup.list({ group: rbacGroup, resource: 'clusterroles' })
  const byName = new Map(clusterRoles.map((role) => [role.metadata.name ?? '', role]))
  const rulesByName = new Map<string, readonly PolicyRule[]>()

  function clusterRules(name: string, ancestors: ReadonlySet<string>): readonly PolicyRule[] | undefined {
    const known = rulesByName.get(name)
    const role = byName.get(name)
    if (known || !role) return known
    const selectors = (role.aggregationRule as { clusterRoleSelectors?: LabelSelector[] } | undefined)?.clusterRoleSelectors
    if (!selectors) return memoize(name, rulesIn(role))
    const inner = new Set([...ancestors, name])
    const parts = clusterRoles.filter((one) => !inner.has(one.metadata.name ?? '') && selectors.some((selector) => selects(selector, one)))
    const rules = parts.flatMap((one) => clusterRules(one.metadata.name ?? '', inner) ?? [])
    return ancestors.size === 0 ? memoize(name, rules) : rules
  }
  function memoize(name: string, rules: readonly PolicyRule[]): readonly PolicyRule[] {
    rulesByName.set(name, rules)
    return rules
  }
  return {
    rulesOf({ kind, name }, namespace) {
      if (kind === 'ClusterRole') return clusterRules(name, new Set())
      const role = namespace === '' ? undefined : lookup.get({ group: rbacGroup, resource: 'roles' }, namespace, name)
      return role && rulesIn(role)
    },
  }
}

function addBinding(grants: GrantsBySubject, binding: KubeObject, namespace: string, roles: Roles): void {
  const ref = binding.roleRef as RoleRef
  const rules = roles.rulesOf(ref, namespace)
  const name = JSON.stringify(namespace ? `${binding.metadata.name}/${namespace}` : binding.metadata.name)
  const what = `${namespace ? 'RoleBinding' : 'ClusterRoleBinding'} ${name} of ${ref.kind} ${JSON.stringify(ref.name)}`
  const problem = rules ? {} : { problem: `${ref.kind.toLowerCase()}.${rbacGroup} ${JSON.stringify(ref.name)} not found` }
  for (const subject of (binding.subjects ?? []) as Subject[]) {
    const key = subjectKey(subject, namespace)
    if (key === undefined) continue
    let list = grants.get(key)
    if (!list) grants.set(key, (list = []))
    list.push({ rules: rules ?? [], describes: `${what} to ${describeSubject(subject, namespace)}`, ...problem })
  }
}

function subjectKey({ kind, name, namespace }: Subject, bindingNamespace: string): string | undefined {
  if (kind === 'User' || kind === 'Group') return `${kind}:${name}`
  const at = namespace || bindingNamespace
  return kind === 'ServiceAccount' && at ? `User:${serviceAccountUserName(at, name)}` : undefined
}

function describeSubject({ kind, name, namespace }: Subject, bindingNamespace: string): string {
  return `${kind} ${JSON.stringify(kind === 'ServiceAccount' ? `${name}/${namespace || bindingNamespace}` : name)}`
}

function rulesIn(role: KubeObject): readonly PolicyRule[] {
  return (role.rules as PolicyRule[] | null | undefined) ?? []
}

function selects(selector: LabelSelector, { metadata: { labels } }: KubeObject): boolean {
  return matchesLabels(labelSelectorQuery(selector), labels)
}
