/** Determines which preemption victims would violate a PodDisruptionBudget (framework/preemption FilterPodsWithPDBViolation). */
import type { LabelQuery } from '../../api/meta/labels.js'
import { type PodInfo, podMatches, queryOf } from '../../api/scheduling/pod-info.js'
import type { Handle } from '../framework/plugin.js'

export interface Budget {
  readonly namespace: string
  readonly query: LabelQuery
  readonly disrupted: ReadonlySet<string>
  allowed: number
}

export function budgetsOf(handle: Handle): Budget[] {
  return handle.disruptionBudgets().map(({ metadata, spec, status }) => ({
    namespace: metadata.namespace ?? '',
    query: queryOf(spec?.selector),
    disrupted: new Set(Object.keys(status?.disruptedPods ?? {})),
    allowed: status?.disruptionsAllowed ?? 0,
  }))
}

/** Charges the victims to the budgets in order. A victim that consists of several pods violates a budget if any of them does. */
export function splitByBudgets<T>(
  victims: readonly T[],
  podsOf: (victim: T) => readonly PodInfo[],
  budgets: readonly Budget[],
): { readonly violating: readonly T[]; readonly sparing: readonly T[] } {
  const violating: T[] = []
  const sparing: T[] = []
  for (const victim of victims) {
    if (podsOf(victim).some((pod) => isViolation(pod, budgets))) violating.push(victim)
    else sparing.push(victim)
  }
  return { violating, sparing }
}

function isViolation(pod: PodInfo, budgets: readonly Budget[]): boolean {
  let violated = false
  if (Object.keys(pod.labels ?? {}).length > 0)
    for (const budget of budgets) {
      if (
        budget.query === 'nothing' ||
        budget.query.length === 0 ||
        !podMatches(pod, budget.namespace, budget.query) ||
        budget.disrupted.has(pod.name)
      )
        continue
      budget.allowed--
      if (budget.allowed < 0) violated = true
    }
  return violated
}
