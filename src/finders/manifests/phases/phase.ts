/** The code that all phases share. A phase, such as the drains, is one part of a rehearsal, which is a simulated run of the manifests. */

import type { WorkloadRef } from '../../../faults/types/operations.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import { checkPreemptions } from '../rules/preemption.js'
import { reportAllStuck, type StuckRule } from '../rules/stuck.js'
import { type StepKind, workloadStep } from '../steps.js'

interface Phase {
  /** The kind of step, such as 'drain'. */
  readonly step: string
  /** The phase's label in charts. Default: `step`. */
  readonly title?: string
  /** The end of the message about a preemption in this phase, such as 'during its rollout'. */
  readonly occasion: string
  /** Whether this pod is expected to preempt others. An expected preemption is a note, and not a finding. Default: false. */
  readonly mayPreempt?: (preemptor: TrackedPod) => boolean
  /** Returns the rule under which to report a workload that has not converged at the end. Default: 'no-recovery'. */
  readonly ruleOf?: (workload: KubeObject) => StuckRule
}

/**
 * Runs `work`, waits until the cluster is at rest, and reports preemptions and stuck workloads. Afterwards, every workload has either
 * converged or is marked as broken.
 */
export async function runPhase(
  run: Rehearsal,
  { step, title, occasion, mayPreempt = () => false, ruleOf = () => 'no-recovery' }: Phase,
  work: () => Promise<unknown>,
): Promise<void> {
  const sinceMs = run.ledger.now()
  run.ledger.beginPhase(step, title)
  await work()
  await run.settle()
  await checkPreemptions(run, sinceMs, occasion, mayPreempt)
  await reportAllStuck(run, ruleOf)
}

/** Returns the workloads for which a step of this kind is selected. Only `reapply` also acts on a workload without pods. */
export function targetsOf(run: Rehearsal, kind: StepKind): KubeObject[] {
  const selected = run.workloads().filter((one) => run.spec.steps.includes(workloadStep(kind, one)))
  return kind === 'reapply' ? selected : selected.filter((one) => run.pods.present(describeObject(one)).length > 0)
}

export const workloadRef = ({ kind, metadata: { name, namespace = 'default' } }: KubeObject): WorkloadRef => ({
  workload: `${kind.toLowerCase()}/${name}`,
  namespace,
})
