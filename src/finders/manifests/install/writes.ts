/** Writes the objects of a release, and reports those that the API server refuses. */

import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { some } from '../../../faults/verdicts/report/parts.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { Quantity } from '../../../kubernetes/api/meta/quantity.js'
import { stablePath, wordsOf } from '../finding-id.js'
import { isAssumed } from '../input/assumed-objects.js'
import { affectsPods } from '../input/entries.js'
import {
  containersIn,
  extendsServer,
  identityOf,
  isKind,
  isWorkload,
  namespaceObject,
  numberAt,
  podSpecOf,
  replicasOf,
  scales,
} from '../objects.js'
import { otherClustersFor } from '../other-clusters.js'
import type { HelmFailure, HelmWrite } from '../recording.js'
import { withChanges } from '../refusal.js'
import type { Rehearsal } from '../rehearsal.js'
import type { Progress } from './progress.js'

/**
 * The order in which objects are applied. Each rank needs the controllers' work on the earlier ones, such as a quota's status. DaemonSets
 * precede other workloads, because in a real cluster their pods are on a node first.
 */
const ranks = { clusterScoped: 0, configuration: 1, daemonSet: 2, workload: 3, autoscaler: 4 }

function rankOf(object: KubeObject): number {
  if (object.metadata.namespace === undefined) return ranks.clusterScoped
  if (isKind(object, 'autoscaling/HorizontalPodAutoscaler')) return ranks.autoscaler
  if (isKind(object, 'apps/DaemonSet')) return ranks.daemonSet
  return isWorkload(object) ? ranks.workload : ranks.configuration
}

/** The sum of the CPU requests in a workload's pod template. */
const cpuOf = (workload: KubeObject): number =>
  containersIn(podSpecOf(workload)).reduce(
    (sum, { resources }) => sum + (Quantity.tryParse(String(resources?.requests?.['cpu']))?.toNumber() ?? 0),
    0,
  )

/** Applies objects that have no order of their own, rank by rank. */
export async function applyAll(progress: Progress, objects: readonly KubeObject[]): Promise<void> {
  const { run, step } = progress
  for (const [rank, group] of [...grouped(objects, rankOf)].sort(([a], [b]) => a - b)) {
    // Pods that were exported from a cluster did fit on its nodes. They are most likely to fit again if the largest come first.
    const isExport = run.spec.liveReplicas.length > 0
    if (rank === ranks.workload && isExport) group.sort((a, b) => cpuOf(b) - cpuOf(a))
    for (const object of group) await writeOne(progress, object)
    if (step === 'install' && rank < ranks.workload) await run.settle()
  }
}

/**
 * Repeats a write that Helm made during the recording. An API server accepted the write then, so an object that does not affect pods is
 * counted but not written. The exception is an object whose namespace is missing in the simulated cluster.
 */
export async function repeatWrite(progress: Progress, write: HelmWrite): Promise<void> {
  const { run, step } = progress
  const { object } = write
  const { namespace } = run.installer.scoped(object).metadata
  assumeInert(run, object)
  const lacksNamespace = namespace && run.installer.typeOf(object) && !run.live(namespaceObject(namespace))
  if (!affectsPods(object) && !lacksNamespace) return run.ledger.hit(step)
  await writeOne(progress, object, write)
  // In a real cluster, the controllers of these kinds act before Helm's later writes arrive.
  const controllerActsFirst = isKind(object, 'Namespace', 'ResourceQuota') || (step === 'install' && isKind(object, 'apps/DaemonSet'))
  if (controllerActsFirst) await run.sleep(1_000)
}

/** Records the assumption that a custom resource, a webhook or the like has no effect. The programs behind them do not run. */
export function assumeInert({ ledger, installer }: Rehearsal, object: KubeObject): void {
  if (installer.isCustom(object))
    ledger.assumed.assume('custom-resource', 'No controller acts on these kinds of custom resource', object.kind)
  if (extendsServer(object))
    ledger.assumed.assume(
      'inert-webhook',
      'These change and refuse no request while their servers are up',
      describeObject(installer.scoped(object)),
    )
}

/** Writes one object: as Helm did if `write` is given, and otherwise with server-side apply. */
async function writeOne(progress: Progress, object: KubeObject, write?: HelmWrite): Promise<void> {
  const { run, written, release } = progress
  const { installer } = run
  const existing = run.live(object)
  const previous = written.get(identityOf(object))
  // An object that the check supplies is written once, but a Secret or ConfigMap may need more keys after an upgrade.
  if (isAssumed(object) && existing && !isKind(object, 'Secret', 'ConfigMap')) return
  const writesAsHelm = write && !isAssumed(existing)
  const refusal = await (writesAsHelm ? installer.write({ type: verbOf(write, existing), object }, previous) : installer.apply(object))
  // The user did not write an assumed object. If its name is invalid, the workload that refers to it is reported.
  if (isAssumed(object) || isAssumed(existing)) return

  run.ledger.hit(progress.step)
  const rule = existing ? 'upgrade-refused' : 'refused'
  if (refusal) reportRefusal(run, { rule, object, ...withChanges(refusal, previous, object) }, write && release.helm)
  else written.set(identityOf(object), object)

  const keepsOldVersion = refusal && existing
  if (!isWorkload(object) || keepsOldVersion) return
  // create() accepts more than apply(), such as an unknown field. If it creates the refused workload, the later steps can still check it.
  if (refusal && !(await installer.create(object))) run.broken.add(describeObject(object))
  if (existing) await checkDroppedReplicas(run, object, existing)
  run.applied.set(identityOf(object), object)
}

/**
 * Returns the verb for a recorded write. Create or patch is chosen by whether the object exists now, because an earlier problem in this run
 * can have removed the object or prevented its deletion.
 */
function verbOf(recorded: HelmWrite, existing: KubeObject | undefined): HelmWrite['type'] {
  if (recorded.type === 'apply') return 'apply'
  return existing ? 'patch' : 'create'
}

const verbNames = { apply: 'server-side apply', 'client-apply': 'kubectl apply', replace: 'kubectl replace' } as const

/** Reports a failed write. `helm` is the program that sent it, such as 'Helm 4.2.0', and is absent for plain manifests. */
export function reportRefusal({ ledger, installer, spec }: Rehearsal, failure: HelmFailure, helm?: string): void {
  const { rule, message, field, fields, isInvalid, changes } = failure
  const object = installer.scoped(failure.object)
  const cause = fields ? [...new Set(fields.map((one) => stablePath(object, one).join()))].sort() : wordsOf(message)
  if (rule === 'helm-failed')
    return ledger.add({
      rule,
      object,
      field,
      cause,
      message: `${helm} fails: ${message}`,
      remedy: "Change the chart as Helm's message asks.",
    })
  const isUpgrade = rule === 'upgrade-refused'
  const what = `${isUpgrade ? 'to upgrade ' : ''}${describeObject(object)} with ${helm ?? verbNames[installer.modeOf(failure.object).verb ?? 'apply']}`
  const intended = installer.intendedKindOf(object)
  const hint = intended ? ` The kind ${intended.kind} is in ${intended.apiVersion}.` : otherClustersFor(object, spec)
  ledger.add({
    rule,
    object,
    field,
    cause,
    message: `The API server refuses ${what}${changes ? `, after a change of ${some(changes)}` : ''}: ${message}`,
    remedy:
      isUpgrade && isInvalid && !hint
        ? 'Keep the old value of the field. To change one that is immutable, rename the object or delete it first.'
        : `Change the object as the API server's message asks.${hint}`,
  })
}

/**
 * Adds a note if an upgrade removes spec.replicas in favour of an autoscaler and the workload drops to 1 replica. The removal resets the
 * field to its default, unless the autoscaler already owns the field.
 */
async function checkDroppedReplicas(run: Rehearsal, manifest: KubeObject, before: KubeObject): Promise<void> {
  if (numberAt(manifest, 'spec', 'replicas') !== undefined || replicasOf(before) <= 1) return
  const isAutoscaled = run.spec.upgrade?.active.some((one) => scales(one, manifest)) || run.autoscalers(manifest).length > 0
  if (!isAutoscaled) return
  const wasReset = replicasOf(await run.installer.get(manifest)) === 1
  if (!wasReset || run.spec.liveReplicas.includes(describeObject(manifest))) return
  run.ledger.add({
    rule: 'replicas-conflict',
    isNote: true,
    object: manifest,
    field: ['spec', 'replicas'],
    message: `The upgrade removes spec.replicas from ${describeObject(manifest)}, which drops from ${replicasOf(before)} replicas to 1 until its autoscaler acts.`,
    remedy: 'Before the upgrade, apply the current value under another field manager.',
  })
}
