/** The rules of a check of manifests. */
import { CodedError } from '../../../base/errors.js'

/** Every rule, the most harmful first. Reports follow this order. */
export const manifestRules = [
  'sync-failed',
  'helm-failed',
  'refused',
  'upgrade-refused',
  'duplicate-key',
  'never-ready',
  'broken-link',
  'webhook-lockout',
  'pod-churn',
  'no-recovery',
  'rollout-stuck',
  'shared-claim',
  'rollout-outage',
  'drain-blocked',
  'drain-outage',
  'node-outage',
  'zone-outage',
  'selects-nothing',
  'preemption',
  'bare-pod',
  'budget-broken',
  'replicas-conflict',
  'autoscaler-conflict',
  'autoscaler-inactive',
  'scale-stuck',
  'rollout-skew',
  'scale-skew',
  'install-skew',
  'waits-for-node',
  'single-replica',
] as const

/** The name of a rule of the manifest check. docs/reference/manifests.md describes each rule. */
export type ManifestRule = (typeof manifestRules)[number]

export const byHarm = (a: { readonly rule: ManifestRule }, b: { readonly rule: ManifestRule }): number =>
  manifestRules.indexOf(a.rule) - manifestRules.indexOf(b.rule)

/** Throws 'InvalidOption' for an unknown rule. `name` is the option as the user wrote it, such as '--fail-on'. */
export function checkFailOn(rules: readonly string[], name: string): void {
  const unknown = rules.find((given) => !manifestRules.some((rule) => rule === given))
  if (unknown === undefined) return
  throw new CodedError('InvalidOption', `Cannot use ${name}: "${unknown}" is not a rule. The rules are ${manifestRules.join(', ')}`, {
    details: { option: 'failOn' },
  })
}
