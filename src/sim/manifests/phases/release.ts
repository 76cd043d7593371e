/** Installs and upgrades the objects that affect pods. */
import type { KubeObject } from '../../../api/meta/object.js'
import { controllerReference } from '../../../api/meta/owner-references.js'
import { Quantity } from '../../../api/meta/quantity.js'
import { grouped } from '../../../base/lists.js'
import { describeObject, uidOf } from '../../../checks/invariants/cluster-state.js'
import { ofKind } from '../../../checks/invariants/kinds.js'
import { AvailabilityWatch } from '../checks/availability.js'
import { checkSelectors } from '../checks/selectors.js'
import { checkSkew, skewOf } from '../checks/skew.js'
import { affectsPods } from '../input/entries.js'
import { standInLabel } from '../input/stand-ins.js'
import type { Refusal } from '../installer.js'
import {
  containersIn,
  identityOf,
  isBatch,
  isHook,
  isKind,
  isTemporary,
  isWorkload,
  numberAt,
  podSpecOf,
  replicasOf,
  scales,
} from '../objects.js'
import type { Rehearsal } from '../rehearsal.js'
import { runPhase } from './phase.js'

export async function install(run: Rehearsal): Promise<void> {
  const { ledger, spec } = run
  ledger.isOld = spec.upgrade !== undefined
  await runPhase(run, { step: 'install', occasion: 'when it is installed', ruleOf: () => 'never-ready' }, async () => {
    ledger.act('The manifests are applied')
    await applyAll(run, spec.release.active, 'install')
  })
  for (const one of run.workloads()) {
    const hasShrunk = replicasOf(one) < replicasOf(run.manifestOf(one))
    await checkSkew(run, one, hasShrunk ? 'scale-skew' : 'install-skew', !hasShrunk)
  }
  await removeTemporary(run)
  if (!ledger.isOld) await checkSelectors(run)
  ledger.isOld = false
}

export async function upgrade(run: Rehearsal): Promise<void> {
  const {
    ledger,
    installer,
    spec: { upgrade: release, release: first },
  } = run
  if (!release) return
  const before = new Map(run.workloads().map((one) => [identityOf(one), { replicas: replicasOf(one), skew: skewOf(run, one) }]))
  const watch = new AvailabilityWatch(run, 'rollout')
  const ruleOf = (one: KubeObject): 'rollout-stuck' | 'never-ready' =>
    before.has(identityOf(one)) && !isBatch(one) ? 'rollout-stuck' : 'never-ready'
  // What was refused or removed at the installation is a finding, unless the upgrade deals with it.
  const handled = new Set([...release.active, ...release.removed].map(identityOf))
  const unresolved = first.active.filter(
    (one) =>
      !handled.has(identityOf(one)) && (['refused', 'pod-churn', 'autoscaler-conflict'] as const).some((rule) => ledger.has(rule, one)),
  )
  run.broken.clear()
  await runPhase(run, { step: 'upgrade', occasion: 'during the upgrade', ruleOf }, async () => {
    for (const object of release.active) if (isHook(object) && isKind(object, 'batch/Job', 'Pod')) await installer.delete(object)
    await run.settle()
    ledger.act('The new manifests are applied')
    await applyAll(run, [...unresolved, ...release.active], 'upgrade')
    for (const object of release.removed.filter(affectsPods)) {
      run.applied.delete(identityOf(object))
      if (!release.active.some((one) => identityOf(one) === identityOf(object))) await installer.delete(object)
    }
  })
  await watch.finish()
  for (const one of run.workloads()) {
    const old = before.get(identityOf(one))
    if (old && !old.skew) await checkSkew(run, one, replicasOf(one) < old.replicas ? 'scale-skew' : 'rollout-skew')
  }
  await removeTemporary(run)
  await checkSelectors(run)
}

/** Each group needs the controllers' work on the earlier ones, such as a quota's status. DaemonSets are on a node before other pods. */
function rankOf(object: KubeObject): number {
  if (object.metadata.namespace === undefined) return 0
  if (isKind(object, 'autoscaling/HorizontalPodAutoscaler')) return 4
  return isKind(object, 'apps/DaemonSet') ? 2 : isWorkload(object) ? 3 : 1
}

const cpuOf = (workload: KubeObject): number =>
  containersIn(podSpecOf(workload)).reduce(
    (sum, { resources }) => sum + (Quantity.tryParse(String(resources?.requests?.['cpu']))?.toNumber() ?? 0),
    0,
  )

async function applyAll(run: Rehearsal, objects: readonly KubeObject[], step: 'install' | 'upgrade'): Promise<void> {
  for (const [rank, group] of [...grouped(objects, rankOf)].sort(([a], [b]) => a - b)) {
    // A running cluster's pods do fit on its nodes, and the large ones are most likely to do so again if they come first.
    if (rank === 3 && run.spec.liveReplicas.length > 0) group.sort((a, b) => cpuOf(b) - cpuOf(a))
    for (const object of group) await applyOne(run, object, step)
    if (step === 'install' && rank < 3) await run.settle()
  }
}

async function applyOne(run: Rehearsal, object: KubeObject, step: string): Promise<void> {
  const { installer, ledger } = run
  const existing = run.live(object)
  const isStandIn = (one: KubeObject | undefined): boolean => one?.metadata.labels?.[standInLabel] !== undefined
  if (isStandIn(object) && existing && !isKind(object, 'Secret', 'ConfigMap')) return
  const refusal = await installer.apply(object)
  // If a stand-in's name is invalid, so is the reference to it.
  if (isStandIn(object) || isStandIn(existing)) return
  ledger.hit(step)
  if (refusal) reportRefusal(run, object, refusal, existing !== undefined)
  if (!isWorkload(object) || (refusal && existing)) return
  if (refusal && !(await installer.create(object))) run.broken.add(describeObject(object))
  if (existing) await checkDroppedReplicas(run, object, existing)
  run.applied.set(identityOf(object), object)
  if (isKind(object, 'batch/CronJob')) await runOnce(run, object, step)
}

export function reportRefusal(
  { ledger, installer }: Rehearsal,
  given: KubeObject,
  { message, field, isInvalid }: Refusal,
  exists: boolean,
): void {
  const object = installer.scoped(given)
  ledger.add({
    rule: exists ? 'upgrade-refused' : 'refused',
    object,
    field,
    message: `The API server refuses ${exists ? 'to upgrade ' : ''}${describeObject(object)}: ${message}`,
    remedy:
      exists && isInvalid
        ? 'Keep the old value of the field. To change one that is immutable, rename the object or delete it first.'
        : "Change the object as the API server's message asks.",
  })
}

/** Handing spec.replicas over to an autoscaler resets it to 1, unless the autoscaler has written it before. */
async function checkDroppedReplicas(run: Rehearsal, manifest: KubeObject, before: KubeObject): Promise<void> {
  if (numberAt(manifest, 'spec', 'replicas') !== undefined || replicasOf(before) <= 1) return
  if (!run.spec.upgrade?.active.some((one) => scales(one, manifest)) && run.autoscalers(manifest).length === 0) return
  if (replicasOf(await run.installer.get(manifest)) !== 1 || run.spec.liveReplicas.includes(describeObject(manifest))) return
  run.ledger.add({
    rule: 'replicas-conflict',
    isNote: true,
    object: manifest,
    field: ['spec', 'replicas'],
    message: `The upgrade removes spec.replicas from ${describeObject(manifest)}, which drops from ${replicasOf(before)} replicas to 1 until its autoscaler acts.`,
    remedy: 'Before the upgrade, apply the current value under another field manager.',
  })
}

/** As `kubectl create job --from` does. */
async function runOnce({ installer, ledger, broken }: Rehearsal, manifest: KubeObject, step: string): Promise<void> {
  const cronJob = broken.has(describeObject(manifest)) ? undefined : ofKind('batch/CronJob', await installer.get(manifest))
  if (!cronJob || cronJob.spec?.suspend) return
  ledger.assumed.add('Each CronJob runs once for each release')
  const { name, namespace } = cronJob.metadata
  const metadata = { name: `${name}-${step}`, namespace, ownerReferences: [controllerReference(cronJob)] }
  if (!(await installer.create({ apiVersion: 'batch/v1', kind: 'Job', metadata, spec: cronJob.spec?.jobTemplate.spec })))
    ledger.doubts.add(`the API server refuses a Job of ${describeObject(cronJob)}`)
}

async function removeTemporary(run: Rehearsal): Promise<void> {
  const workloads = run.workloads()
  const finished = [...workloads, ...workloads.flatMap((one) => run.cluster.dependents(uidOf(one), 'batch/Job'))].filter(isTemporary)
  for (const object of finished) await run.installer.delete(object)
  if (finished.length > 0) await run.settle()
}
