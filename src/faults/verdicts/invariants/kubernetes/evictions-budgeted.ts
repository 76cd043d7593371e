/**
 * Checks evictions against PodDisruptionBudgets. Before it deletes a pod, the Eviction API decrements disruptionsAllowed and adds the pod
 * to disruptedPods. The budget's history therefore shows whether each eviction was allowed.
 */

import { labelSelectorQuery, matchesLabels } from '../../../../kubernetes/api/meta/labels.js'
import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import type { Pod } from '../../../../kubernetes/api/types/core-v1.js'
import type { PodDisruptionBudget } from '../../../../kubernetes/api/types/policy-v1.js'
import { type ClusterState, describeObject, uidOf } from '../cluster-state.js'
import type { Finding, Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'
import { isReady } from './pods.js'

export const evictionsBudgeted: Invariant = {
  name: 'EvictionsWithinBudget',
  description: 'A ready pod is evicted only if its PodDisruptionBudget allows a disruption, and the budget is decremented first.',
  source: 'Kubernetes docs, "Disruptions"; pkg/registry/core/pod/storage/eviction.go',
  begin() {
    /** The names of the pods that each budget has listed in disruptedPods. */
    const disrupted = new Map<string, Set<string>>()
    return {
      observe({ type, object, previous }, cluster) {
        if (type === 'DELETED') return undefined
        const budget = ofKind('policy/PodDisruptionBudget', object)
        if (budget) return checkBudget(budget, ofKind('policy/PodDisruptionBudget', previous), disrupted)
        const pod = ofKind('Pod', object)
        const before = ofKind('Pod', previous)
        if (!pod || !before) return undefined
        if (!isEvicted(pod) || isEvicted(before) || !isReady(before) || isPodTerminal(before) || before.metadata.deletionTimestamp)
          return undefined
        return budgetsOf(pod, cluster)
          .filter((budget) => !disrupted.get(uidOf(budget))?.has(pod.metadata.name))
          .map((budget) => ({
            objects: [describeObject(budget), describeObject(pod)],
            message: 'evicted without decrementing its disruption budget',
          }))
      },
    }
  },
}

function checkBudget(budget: PodDisruptionBudget, before: PodDisruptionBudget | undefined, disrupted: Map<string, Set<string>>): Finding[] {
  const objects = [describeObject(budget)]
  const names = Object.keys(budget.status?.disruptedPods ?? {})
  const known = disrupted.get(uidOf(budget)) ?? new Set<string>()
  disrupted.set(uidOf(budget), known)
  const added = names.filter((name) => !(name in (before?.status?.disruptedPods ?? {})))
  for (const name of names) known.add(name)
  const allowed = budget.status?.disruptionsAllowed ?? 0
  const found: Finding[] = []
  if (allowed < 0) found.push({ objects, message: `allows ${allowed} disruptions` })
  const had = before?.status?.disruptionsAllowed ?? 0
  if (before && added.length > had) found.push({ objects, message: `${added.join(', ')} evicted while ${had} disruptions were allowed` })
  else if (before && added.length > 0 && allowed > had - added.length)
    found.push({ objects, message: `${added.join(', ')} evicted, but disruptionsAllowed went from ${had} to ${allowed}` })
  return found
}

/** Only the Eviction API is bound by budgets. Taint eviction ignores them, and preemption respects them only where it can. */
function isEvicted({ status }: Pod): boolean {
  return (
    status?.conditions?.some(
      ({ type, status, reason }) => type === 'DisruptionTarget' && status === 'True' && reason === 'EvictionByEvictionAPI',
    ) ?? false
  )
}

function budgetsOf({ metadata }: Pod, cluster: ClusterState): PodDisruptionBudget[] {
  return cluster
    .all<PodDisruptionBudget>('policy/PodDisruptionBudget')
    .filter(
      (budget) =>
        budget.metadata.namespace === metadata.namespace && matchesLabels(labelSelectorQuery(budget.spec?.selector), metadata.labels),
    )
}
