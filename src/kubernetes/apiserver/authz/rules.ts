/** Matches RBAC rules against requests, and formats them (component-helpers/auth/rbac). */
import type { Attributes, PolicyRule } from './authorizer.js'

const none: readonly string[] = []

export function ruleAllows(rule: PolicyRule, { verb, resource, path }: Attributes): boolean {
  if (!resource) return matches(rule.verbs, verb) && pathMatches(rule.nonResourceURLs ?? none, path ?? '')
  return (
    matches(rule.verbs, verb) &&
    matches(rule.apiGroups ?? none, resource.group) &&
    resourceMatches(rule.resources ?? none, resource.resource, resource.subresource) &&
    nameMatches(rule.resourceNames ?? none, resource.name)
  )
}

/** Merges the verbs of rules that apply to the same resource (rbac validation.CompactRules). */
export function compactRules(rules: readonly PolicyRule[]): PolicyRule[] {
  const compact = new Map<string, PolicyRule & { verbs: string[] }>()
  for (const rule of rules) {
    const key = JSON.stringify([rule.apiGroups, rule.resources, rule.resourceNames, rule.nonResourceURLs])
    const same = compact.get(key)
    if (same) for (const verb of rule.verbs) same.verbs.push(verb)
    else compact.set(key, { ...rule, verbs: [...rule.verbs] })
  }
  return [...compact.values()]
}

/** Formats a rule for the escalation error (rbacv1helpers.CompactString). */
export function compactRule({ verbs, apiGroups, resources, resourceNames, nonResourceURLs }: PolicyRule): string {
  const part = (label: string, values: readonly string[] | undefined): string[] =>
    values && values.length > 0 ? [`${label}:[${values.map((value) => JSON.stringify(value)).join(' ')}]`] : []
  const parts = [
    ...part('APIGroups', apiGroups),
    ...part('Resources', resources),
    ...part('NonResourceURLs', nonResourceURLs),
    ...part('ResourceNames', resourceNames),
    ...part('Verbs', verbs),
  ]
  return `{${parts.join(', ')}}`
}

export function matches(allowed: readonly string[], value: string): boolean {
  return allowed.includes('*') || allowed.includes(value)
}

function resourceMatches(allowed: readonly string[], resource: string, subresource: string): boolean {
  const combined = subresource ? `${resource}/${subresource}` : resource
  return allowed.some((one) => one === '*' || one === combined || (subresource !== '' && one === `*/${subresource}`))
}

function nameMatches(allowed: readonly string[], name: string): boolean {
  return allowed.length === 0 || allowed.includes(name)
}

export function pathMatches(allowed: readonly string[], path: string): boolean {
  return allowed.some((one) => one === '*' || one === path || (one.endsWith('*') && path.startsWith(one.slice(0, -1))))
}
