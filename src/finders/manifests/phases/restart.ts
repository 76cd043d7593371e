/** The step `restart`: rolls out one workload after another, as `kubectl rollout restart` does. It finds stalls, outages and skew. */

import { whyNoRollout } from '../../../faults/operations/rollout.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { podMetadataOf, podSpecOf } from '../objects.js'
import type { Rehearsal } from '../rehearsal.js'
import { AvailabilityWatch } from '../rules/availability.js'
import { checkSkew, mustSpread, skewOf } from '../rules/skew.js'
import { reportStuck } from '../rules/stuck.js'
import { workloadStep } from '../steps.js'
import { runPhase, targetsOf, workloadRef } from './phase.js'

const restartedAt = 'kubectl.kubernetes.io/restartedAt'
/** How often a workload is rolled out if maySkew() holds. Ties in the scheduler and the ReplicaSet decide which rollout ends skewed. */
const roundsForSkew = 5

export async function restart(run: Rehearsal): Promise<void> {
  const targets = targetsOf(run, 'restart').filter((one) => {
    const reason = whyNoRollout(one)
    if (reason) run.ledger.skipped.add(`the rollout of ${describeObject(one)}: it ${reason}`)
    return !reason
  })
  if (targets.length === 0) return
  const watch = new AvailabilityWatch(run, 'rollout')
  await runPhase(run, { step: 'restart', occasion: 'during its rollout' }, async () => {
    await run.inTurn(targets, (one) => roll(run, one))
  })
  await watch.finish()
}

/** Whether a rollout can leave the pods uneven, because a spread constraint also counts the old pods that are about to go. */
function maySkew(workload: KubeObject): boolean {
  const constraints = podSpecOf(workload).topologySpreadConstraints ?? []
  const countsOldPods = constraints.some(({ matchLabelKeys }) => !matchLabelKeys?.includes('pod-template-hash'))
  return workload.kind === 'Deployment' && mustSpread(workload) && countsOldPods
}

async function roll(run: Rehearsal, workload: KubeObject): Promise<void> {
  const name = describeObject(workload)
  const wasSkewed = skewOf(run, workload) !== undefined
  const rounds = maySkew(workload) && !wasSkewed ? roundsForSkew : 1
  for (let round = 0; round < rounds; round++) {
    const previous = podMetadataOf(run.live(workload) ?? workload).annotations?.[restartedAt] ?? null
    run.ledger.act(`A rollout of ${name} starts`, workload)
    const hasFinished = await run.operate(workloadStep('restart', workload), { type: 'rolling-restart', ...workloadRef(workload) }, name)
    if (!hasFinished) return rollBack(run, workload, previous)
    if (!wasSkewed && (await checkSkew(run, workload, 'rollout-skew'))) return
  }
}

/** Reports a stuck rollout, and undoes it for the later steps. `previous` is the earlier value of the restartedAt annotation. */
async function rollBack(run: Rehearsal, workload: KubeObject, previous: string | null): Promise<void> {
  if (run.broken.has(describeObject(workload))) return
  await reportStuck(run, workload, 'rollout-stuck')
  await run.installer.patch(workload, { spec: { template: { metadata: { annotations: { [restartedAt]: previous } } } } })
  await run.settle()
  if (run.shortfallOf(workload)) run.broken.add(describeObject(workload))
}
