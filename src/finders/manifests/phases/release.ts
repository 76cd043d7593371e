/** The steps `install` and `upgrade`. They write the objects that affect pods, and validate.ts deals with the others. */

import { describeObject, uidOf } from '../../../faults/verdicts/invariants/cluster-state.js'
import { ofKind } from '../../../faults/verdicts/invariants/kinds.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { controllerReference } from '../../../kubernetes/api/meta/owner-references.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import { isAssumed } from '../input/assumed-objects.js'
import { writtenBy } from '../input/plan.js'
import { performActions } from '../install/actions.js'
import { checkNeeds } from '../install/missing.js'
import type { Progress } from '../install/progress.js'
import { identityOf, isBatch, isKind, isTemporary, numberAt, replicasOf, valueAt } from '../objects.js'
import { needsOf } from '../references.js'
import type { Rehearsal } from '../rehearsal.js'
import { checkAutoscalers } from '../rules/autoscalers.js'
import { AvailabilityWatch } from '../rules/availability.js'
import { reportBrokenLinks } from '../rules/links.js'
import { checkSkew, skewOf } from '../rules/skew.js'
import { runPhase } from './phase.js'

export async function install(run: Rehearsal): Promise<void> {
  const { ledger, spec } = run
  ledger.isOld = spec.upgrade !== undefined
  // Helm cannot upgrade a release that failed to install, so these problems fail the check even if an upgrade follows.
  if (spec.release.helm) ledger.fatalWhenOld = ['refused', 'helm-failed', 'never-ready']
  const { release } = spec
  await deploy({ run, step: 'install', release, remaining: [...release.actions], written: new Map(), ruleOf: () => 'never-ready' })
  for (const one of run.workloads()) {
    // An autoscaler may have scaled the workload down already.
    const hasShrunk = replicasOf(one) < replicasOf(run.manifestOf(one))
    await checkSkew(run, one, hasShrunk ? 'scale-skew' : 'install-skew', { isNote: !hasShrunk })
  }
  await removeTemporary(run)
  if (!ledger.isOld) await checkLastRelease(run)
  ledger.isOld = false
}

export async function upgrade(run: Rehearsal): Promise<void> {
  const { release: first, upgrade: release } = run.spec
  if (!release) return
  const before = new Map(run.workloads().map((one) => [identityOf(one), { replicas: replicasOf(one), skew: skewOf(run, one) }]))
  const watch = new AvailabilityWatch(run, 'rollout')
  const ruleOf = (one: KubeObject): 'rollout-stuck' | 'never-ready' =>
    before.has(identityOf(one)) && !isBatch(one) ? 'rollout-stuck' : 'never-ready'
  const unresolved = unresolvedObjects(run, [...release.active, ...release.removed])
  // The upgrade may repair a broken workload.
  run.broken.clear()
  const written = new Map(first.active.filter((one) => !isAssumed(one) && run.live(one)).map((one) => [identityOf(one), one]))
  await deploy({ run, step: 'upgrade', release, remaining: [{ type: 'sync', objects: unresolved }, ...release.actions], written, ruleOf })
  await watch.finish()
  for (const one of run.workloads()) {
    const old = before.get(identityOf(one))
    if (old && !old.skew) await checkSkew(run, one, replicasOf(one) < old.replicas ? 'scale-skew' : 'rollout-skew')
  }
  await removeTemporary(run)
  await checkLastRelease(run)
}

async function checkLastRelease(run: Rehearsal): Promise<void> {
  await checkAutoscalers(run)
  reportBrokenLinks(run)
  for (const problem of run.spec.duplicateKeys ?? []) run.ledger.add({ ...problem, workloads: [] })
}

/**
 * Returns the objects that were refused or had to be deleted during the installation, and that the upgrade does not touch. So far their
 * problems are only notes, because the upgrade might have repaired them. Applying the objects again turns those notes into findings.
 */
function unresolvedObjects({ spec, ledger }: Rehearsal, touchedByUpgrade: readonly KubeObject[]): KubeObject[] {
  const touched = new Set(touchedByUpgrade.map(identityOf))
  const rules = ['refused', 'pod-churn', 'autoscaler-conflict'] as const
  return spec.release.active.filter((one) => !touched.has(identityOf(one)) && rules.some((rule) => ledger.has(rule, one)))
}

/** Performs a release as one phase, and runs each of its CronJobs once. */
async function deploy(progress: Progress): Promise<void> {
  const { run, step, release, ruleOf } = progress
  const sinceMs = run.ledger.now()
  run.installer.writeModes = release.writeModes
  await runPhase(run, { step, occasion: step === 'install' ? 'when it is installed' : 'during the upgrade', ruleOf }, async () => {
    run.ledger.act(release.helm ? `${release.helm} ${step}s the chart` : `The ${step === 'install' ? '' : 'new '}manifests are applied`)
    await performActions(progress)
    await run.sleep(1_000)
    for (const workload of run.workloads()) await triggerCronJob(run, workload, step)
    await checkNeeds(progress, sinceMs)
  })
  if (release.wait !== false) reportUnboundClaims(progress)
}

/**
 * Reports the awaited claims that stay Pending. A claim that a broken workload needs is left out, as the workload already has a finding.
 */
function reportUnboundClaims({ run, release }: Progress): void {
  const needed = new Set(
    [...run.applied.values()]
      .filter((one) => run.broken.has(describeObject(one)))
      .flatMap(needsOf)
      .map(({ object }) => identityOf(object)),
  )
  const awaited = release.actions.filter(({ type }) => type === 'apply' || type === 'create' || (release.wait && !release.helm))
  for (const object of awaited.flatMap(writtenBy)) {
    if (!isKind(object, 'PersistentVolumeClaim') || isHook(object) || needed.has(identityOf(object))) continue
    if (valueAt(run.live(object), 'status', 'phase') !== 'Pending') continue
    run.ledger.add({
      rule: 'never-ready',
      object,
      field: ['spec', 'storageClassName'],
      message: `${describeObject(object)} is never bound, so ${release.helm ? "Helm's --wait" : "Flux's wait"} never ends.`,
      remedy: 'Mount it in a pod, or give it a volume or a class that binds without one.',
    })
  }
}

/** Deletes the Jobs that a real cluster would remove by their TTL or their CronJob's history limit. Those controllers do not run here. */
export async function removeTemporary(run: Rehearsal): Promise<void> {
  const workloads = run.workloads()
  const jobsOf = (one: KubeObject): KubeObject[] =>
    run.cluster
      .dependents(uidOf(one), 'batch/Job')
      .filter((job) => isTemporary(job) || numberAt(one, 'spec', 'successfulJobsHistoryLimit') === 0)
  const finished = [...workloads.filter(isTemporary), ...workloads.flatMap(jobsOf)]
  for (const object of finished) await run.installer.delete(object)
  if (workloads.some(isTemporary) && (run.ledger.isOld || run.spec.later))
    run.ledger.assumed.assume('expired-job', 'Jobs with ttlSecondsAfterFinished are gone before the upgrade')
  if (finished.length > 0) await run.settle()
}

/** If the workload is a CronJob, creates one Job from it, as `kubectl create job --from` does. */
async function triggerCronJob({ installer, ledger }: Rehearsal, workload: KubeObject, step: string): Promise<void> {
  const cronJob = ofKind('batch/CronJob', workload)
  if (!cronJob || cronJob.spec?.suspend) return
  ledger.assumed.assume('single-cron-run', 'Each CronJob runs once for each release')
  const { name, namespace } = cronJob.metadata
  const metadata = { name: `${name}-${step}`, namespace, ownerReferences: [controllerReference(cronJob)] }
  if (!(await installer.create({ apiVersion: 'batch/v1', kind: 'Job', metadata, spec: cronJob.spec?.jobTemplate.spec })))
    ledger.doubts.add(`the API server refuses a Job of ${describeObject(cronJob)}`)
}
