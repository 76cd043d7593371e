/** Defaults for the request-matching fields that webhooks and admission policies share (admissionregistration/v1). */
import type { MatchResources, RuleWithOperations } from '../../types/admissionregistration-v1.js'

/** By default, all objects match, in any equivalent version. */
export function defaultMatch(match: Pick<MatchResources, 'matchPolicy' | 'namespaceSelector' | 'objectSelector'>): void {
  match.matchPolicy ??= 'Equivalent'
  match.namespaceSelector ??= {}
  match.objectSelector ??= {}
}

/** Defaults a policy's or binding's MatchResources, including its rules. */
export function defaultMatchResources(match: MatchResources | undefined): void {
  if (!match) return
  defaultMatch(match)
  defaultRules(match.resourceRules)
  defaultRules(match.excludeResourceRules)
}

/** By default, a rule matches both namespaced and cluster-scoped resources. */
export function defaultRules(rules: readonly Pick<RuleWithOperations, 'scope'>[] | undefined): void {
  for (const rule of rules ?? []) (rule as { scope?: string | undefined }).scope ??= '*'
}
