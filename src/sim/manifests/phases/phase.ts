/** What all phases of a rehearsal share. */
import type { KubeObject } from '../../../api/meta/object.js'
import type { WorkloadRef } from '../../../chaos/faults/operations.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { checkPreemptions } from '../checks/preemption.js'
import { reportAllStuck } from '../checks/stuck.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import { type StepKind, workloadStep } from '../steps.js'

interface Phase {
  readonly step: string
  readonly title?: string
  /** Ends a sentence, as in 'during a rollout'. */
  readonly occasion: string
  readonly mayPreempt?: (preemptor: TrackedPod) => boolean
  /** For a workload that has not converged at the end. Default: 'no-recovery'. */
  readonly ruleOf?: Parameters<typeof reportAllStuck>[1]
}

/** A phase ends with the cluster at rest, and with every workload either converged or broken. */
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

/** The workloads that have a step of this kind, and pods to try it on. */
export const targetsOf = (run: Rehearsal, kind: StepKind): KubeObject[] =>
  run
    .workloads()
    .filter(
      (one) => run.spec.steps.includes(workloadStep(kind, one)) && (kind === 'reapply' || run.pods.present(describeObject(one)).length > 0),
    )

export const workloadRef = ({ kind, metadata: { name, namespace = 'default' } }: KubeObject): WorkloadRef => ({
  workload: `${kind.toLowerCase()}/${name}`,
  namespace,
})
