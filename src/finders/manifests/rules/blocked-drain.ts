/** The rule drain-blocked: explains why a disruption budget refuses an eviction for ever, and removes the budget. */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { count } from '../../../faults/verdicts/report/parts.js'
import { findCondition } from '../../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { PodDisruptionBudget } from '../../../kubernetes/api/types/policy-v1.js'
import type { Problem } from '../ledger.js'
import type { TrackedPod } from '../pod-tracker.js'
import { type Rehearsal, Stalled } from '../rehearsal.js'
import type { AvailabilityWatch } from './availability.js'
import { budgetKind, selectorOf, workloadsOf } from './groups.js'
import { diagnose, tooLarge } from './stuck.js'

export type Budget = KubeObject & PodDisruptionBudget

/** Whether the disruption controller cannot work out how many pods a budget expects, as when it selects a Job's pod. */
export const cannotCount = ({ status }: Budget): boolean =>
  findCondition(status?.conditions, 'DisruptionAllowed')?.reason === 'SyncFailed' || status?.expectedPods === 0

/** Reports the budgets that keep the `held` pods on a node, and deletes them so that the drain can go on. Throws Stalled if none does. */
export async function unblock(run: Rehearsal, node: string, held: readonly TrackedPod[], watch: AvailabilityWatch): Promise<void> {
  const blocking = new Set<Budget>()
  for (const pod of held) {
    const budgets = run.cluster.all<Budget>(budgetKind).filter((one) => selectorOf(one)(pod))
    const [budget] = budgets
    if (!budget || budgets.every((one) => blocking.has(one))) continue
    for (const one of budgets) blocking.add(one)
    const members = run.pods.present().filter((member) => budgets.some((one) => selectorOf(one)(member)))
    const workloads = workloadsOf(members)
    // Once their budget is deleted, these workloads may have an outage. The check caused that outage, so it is not reported.
    watch.excuse(workloads)
    if (workloads.some((name) => run.broken.has(name))) continue
    const { message, ...problem } = await explain(run, budget, budgets[1], members)
    const common = { rule: 'drain-blocked', object: budget, workloads, fromMs: run.ledger.now() } as const
    run.ledger.observe(`The eviction of pod ${pod.pod.metadata.name} is still refused, and nothing else changes`, pod.owner)
    run.ledger.add({
      ...common,
      ...problem,
      message: `The drain of ${node} never finishes, because ${message}.`,
      why: await run.ledger.why(pod.pod),
    })
  }
  if (blocking.size === 0) throw new Stalled()
  for (const budget of blocking) {
    run.ledger.assumed.assume(
      'deleted-budget',
      'After they had blocked a drain, these were deleted so that it could go on',
      describeObject(budget),
    )
    await run.installer.delete(budget)
  }
}

/** Finds out why a budget refuses an eviction. `other` is a second budget of the same pod. The message follows "because". */
async function explain(
  run: Rehearsal,
  budget: Budget,
  other: Budget | undefined,
  members: readonly TrackedPod[],
): Promise<Pick<Problem, 'message' | 'field' | 'cause' | 'remedy' | 'isNote'>> {
  const name = describeObject(budget)
  const selector = ['spec', 'selector']
  if (other)
    return {
      field: selector,
      cause: describeObject(other),
      message: `${name} and ${describeObject(other)} select the same pod`,
      remedy: 'Give each pod one budget at most.',
    }
  if (cannotCount(budget))
    return {
      field: selector,
      message: `${name} cannot count its pods: some have no controller that can be scaled`,
      remedy: 'Narrow the selector so that it leaves out the pods of Jobs and DaemonSets, or use a number for minAvailable.',
    }
  const field = ['spec', budget.spec?.maxUnavailable === undefined ? 'minAvailable' : 'maxUnavailable']
  const waiting = members.find((one) => one.state === 'pending' || run.disks.isWaiting(one))
  if (!waiting)
    return {
      field,
      cause: 'no disruption allowed',
      message: `${name} needs ${count(budget.status?.desiredHealthy ?? 0, 'ready pod')} of the ${budget.status?.currentHealthy} that it has`,
      remedy: 'Use maxUnavailable: 1, or run more replicas than minAvailable.',
    }
  const { because, cause, remedy, isGuess } = await diagnose(run, waiting.owner)
  if (isGuess) run.ledger.doubts.add(tooLarge(waiting.workload))
  return {
    field,
    cause: ['no replacement', cause],
    isNote: isGuess,
    message: `${name} waits for an evicted pod's replacement, and ${because}`,
    remedy,
  }
}
