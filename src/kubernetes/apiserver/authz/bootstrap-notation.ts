/**
 * A compact notation for the bootstrap RBAC policy: one rule per line, with comma-separated lists. bootstrap-policy.ts expands it to
 * objects.
 */
import type { PolicyRule } from './authorizer.js'

export interface RoleSpec {
  readonly name: string
  /** Absent for a ClusterRole. */
  readonly namespace?: string
  readonly labels?: Readonly<Record<string, string>>
  /** Labels that select the ClusterRoles to aggregate. Each must have the value "true". */
  readonly aggregates?: readonly string[]
  readonly rules: readonly PolicyRule[]
}

export interface BindingSpec {
  readonly name: string
  readonly namespace?: string
  /** "Kind name". */
  readonly role: string
  /** "Kind name", or "ServiceAccount namespace name". */
  readonly subjects: readonly string[]
}

/** A resource rule. The empty string in `groups` is the core group. */
export function on(verbs: string, groups: string, resources: string, names?: string): PolicyRule {
  const rule = { apiGroups: groups.split(','), resources: resources.split(','), verbs: verbs.split(',') }
  return names === undefined ? rule : { ...rule, resourceNames: names.split(',') }
}

/** A non-resource rule. `verbs` are lower-case HTTP methods. */
export function url(verbs: string, paths: string): PolicyRule {
  return { nonResourceURLs: paths.split(','), verbs: verbs.split(',') }
}
