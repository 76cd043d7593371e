/** The rules of a check of manifests. */

/** The most harmful is first. Reports follow this order. */
export const manifestRules = [
  'helm-failed',
  'refused',
  'upgrade-refused',
  'never-ready',
  'webhook-lockout',
  'pod-churn',
  'no-recovery',
  'rollout-stuck',
  'shared-claim',
  'drain-blocked',
  'rollout-outage',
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

/** docs/reference/manifests.md describes each. */
export type ManifestRule = (typeof manifestRules)[number]
