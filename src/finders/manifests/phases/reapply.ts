/**
 * The step `reapply`: applies each workload again, as every release and GitOps sync does. That should change nothing, but a manifest that
 * sets spec.replicas undoes the work of its autoscaler.
 */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { numberAt, replicasOf } from '../objects.js'
import type { Rehearsal } from '../rehearsal.js'
import { workloadStep } from '../steps.js'
import { runPhase, targetsOf } from './phase.js'
import { underLoad } from './scale.js'

export async function reapply(run: Rehearsal): Promise<void> {
  const targets = targetsOf(run, 'reapply').filter((one) => !run.spec.liveReplicas.includes(describeObject(one)))
  const phase = { step: 'reapply', occasion: 'when it is applied again' }
  if (targets.length > 0) await runPhase(run, phase, () => Promise.all(targets.map((one) => reapplyOne(run, one))))
}

async function reapplyOne(run: Rehearsal, workload: KubeObject): Promise<void> {
  const step = workloadStep('reapply', workload)
  const declared = numberAt(run.manifestOf(workload), 'spec', 'replicas')
  const [autoscaler] = run.autoscalers(workload)
  // A conflict shows only while the autoscaler wants another size than the manifest. If they agree, the load is changed first.
  const agreesWithAutoscaler = autoscaler && declared && declared === replicasOf(workload)
  if (!agreesWithAutoscaler) return applyAgain(run, workload, step)
  const { minReplicas = 1, maxReplicas } = autoscaler.spec
  // The load is imitated through maxReplicas, which cannot be 0.
  const replicas = declared < maxReplicas ? declared + 1 : Math.max(1, minReplicas)
  await underLoad(run, { workload, autoscaler, replicas }, () => applyAgain(run, workload, step))
}

/** Applies the workload's manifest, and reports it if that changes the number of replicas. */
async function applyAgain(run: Rehearsal, workload: KubeObject, step: string): Promise<void> {
  const { ledger, installer } = run
  const name = describeObject(workload)
  const before = replicasOf(await installer.get(workload))
  ledger.act(`${name} is applied again, unchanged`, workload)
  const refusal = await installer.apply(run.manifestOf(workload))
  // The installation has already reported a refusal.
  if (refusal) return
  ledger.hit(step)
  const declared = numberAt(run.manifestOf(workload), 'spec', 'replicas') ?? before
  if (declared === before) return
  const why = await ledger.why(workload)
  const [autoscaler] = run.autoscalers(workload)
  // Let the pods react, so that the story shows the effect.
  await run.sleep(1_000)
  ledger.add({
    rule: 'replicas-conflict',
    object: workload,
    field: ['spec', 'replicas'],
    message: `Each apply sets ${name} back from ${before} to ${declared} replicas, against ${autoscaler ? describeObject(autoscaler) : 'the controller that has adopted it'}.`,
    remedy: autoscaler ? 'Leave spec.replicas out of a workload that has an autoscaler.' : 'Give it labels that no Deployment selects.',
    why,
  })
}
