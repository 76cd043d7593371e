/** Matches RBAC rules against requests and against other rules (component-helpers/auth/rbac). */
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

/** Returns the parts of `wanted` that `held` does not cover, as one rule per verb, group, resource and name (rbac validation.Covers). */
export function uncovered(held: readonly PolicyRule[], wanted: readonly PolicyRule[]): PolicyRule[] {
  return wanted.flatMap(breakDown).filter((subrule) => !held.some((rule) => covers(rule, subrule)))
}

/** Merges the verbs of rules that apply to the same resource (rbac validation.CompactRules). */
export function compactRules(rules: readonly PolicyRule[]): PolicyRule[] {
  const compact = new Map<string, PolicyRule>()
  for (const rule of rules) {
    const key = JSON.stringify([rule.apiGroups, rule.resources, rule.resourceNames, rule.nonResourceURLs])
    const same = compact.get(key)
    compact.set(key, same ? { ...same, verbs: [...same.verbs, ...rule.verbs] } : rule)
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

function matches(allowed: readonly string[], value: string): boolean {
  return allowed.includes('*') || allowed.includes(value)
}

function resourceMatches(allowed: readonly string[], resource: string, subresource: string): boolean {
  const combined = subresource ? `${resource}/${subresource}` : resource
  return allowed.some((one) => one === '*' || one === combined || (subresource !== '' && one === `*/${subresource}`))
}

function nameMatches(allowed: readonly string[], name: string): boolean {
  return allowed.length === 0 || allowed.includes(name)
}

function pathMatches(allowed: readonly string[], path: string): boolean {
  return allowed.some((one) => one === '*' || one === path || (one.endsWith('*') && path.startsWith(one.slice(0, -1))))
}

function breakDown(rule: PolicyRule): PolicyRule[] {
  const subrule: PolicyRule[] = []
  for (const group of rule.apiGroups ?? none)
    for (const resource of rule.resources ?? none)
      for (const verb of rule.verbs) {
        const base = { apiGroups: [group], resources: [resource], verbs: [verb] }
        if (!rule.resourceNames?.length) subrule.push(base)
        else for (const name of rule.resourceNames) subrule.push({ ...base, resourceNames: [name] })
      }
  for (const url of rule.nonResourceURLs ?? none) for (const verb of rule.verbs) subrule.push({ nonResourceURLs: [url], verbs: [verb] })
  return subrule
}

function covers(owner: PolicyRule, subrule: PolicyRule): boolean {
  if (!subrule.verbs.every((verb) => matches(owner.verbs, verb))) return false
  if (subrule.nonResourceURLs) return subrule.nonResourceURLs.every((url) => pathMatches(owner.nonResourceURLs ?? none, url))
  return (
    (subrule.apiGroups ?? none).every((group) => matches(owner.apiGroups ?? none, group)) &&
    (subrule.resources ?? none).every((resource) => resourceCovered(owner.resources ?? none, resource)) &&
    (!owner.resourceNames?.length || subrule.resourceNames?.every((name) => owner.resourceNames?.includes(name)) === true)
  )
}

function resourceCovered(allowed: readonly string[], resource: string): boolean {
  if (allowed.includes('*') || allowed.includes(resource)) return true
  const slash = resource.indexOf('/')
  return slash >= 0 && allowed.includes(`*${resource.slice(slash)}`)
}
