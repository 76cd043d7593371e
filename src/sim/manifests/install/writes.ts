/** Writes the objects of a release, and reports those that the API server refuses. */
import type { KubeObject } from '../../../api/meta/object.js'
import { Quantity } from '../../../api/meta/quantity.js'
import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { some } from '../../../checks/report/parts.js'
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
import type { HelmFailure, HelmWrite } from '../recording.js'
import { withChanges } from '../refusal.js'
import type { Rehearsal } from '../rehearsal.js'
import type { Progress } from './progress.js'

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

export async function applyAll(progress: Progress, objects: readonly KubeObject[]): Promise<void> {
  const { run, step } = progress
  for (const [rank, group] of [...grouped(objects, rankOf)].sort(([a], [b]) => a - b)) {
    // A running cluster's pods do fit on its nodes, and the large ones are most likely to do so again if they come first.
    if (rank === 3 && run.spec.liveReplicas.length > 0) group.sort((a, b) => cpuOf(b) - cpuOf(a))
    for (const object of group) await writeOne(progress, object)
    if (step === 'install' && rank < 3) await run.settle()
  }
}

/** The server has accepted this write once. An object that does not affect pods can only lack its namespace here. */
export async function repeatWrite(progress: Progress, write: HelmWrite): Promise<void> {
  const { run, step } = progress
  const { object } = write
  const { namespace } = run.installer.scoped(object).metadata
  assumeInert(run, object)
  const lacksNamespace = namespace && run.installer.typeOf(object) && !run.live(namespaceObject(namespace))
  if (!affectsPods(object) && !lacksNamespace) return run.ledger.hit(step)
  await writeOne(progress, object, write)
  // Real controllers win these races against Helm.
  if (isKind(object, 'Namespace', 'ResourceQuota') || (step === 'install' && isKind(object, 'apps/DaemonSet'))) await run.sleep(1_000)
}

export function assumeInert({ ledger, installer }: Rehearsal, object: KubeObject): void {
  if (installer.isCustom(object)) ledger.assumed.add('No controller acts on these kinds of custom resource', object.kind)
  if (extendsServer(object))
    ledger.assumed.add('These change and refuse no request while their servers are up', describeObject(installer.scoped(object)))
}

async function writeOne({ run, step, written, release }: Progress, object: KubeObject, write?: HelmWrite): Promise<void> {
  const { installer, ledger } = run
  const [existing, previous] = [run.live(object), written.get(identityOf(object))]
  if (isAssumed(object) && existing && !isKind(object, 'Secret', 'ConfigMap')) return
  // An earlier finding can have removed the object, or kept it from being deleted.
  const type = write?.type === 'apply' ? 'apply' : existing ? 'patch' : 'create'
  const refusal = await (write && !isAssumed(existing) ? installer.write({ type, object }, previous) : installer.apply(object))
  // If an assumed object's name is invalid, so is the reference to it.
  if (isAssumed(object) || isAssumed(existing)) return
  ledger.hit(step)
  const rule = existing ? 'upgrade-refused' : 'refused'
  if (refusal) reportRefusal(run, { rule, object, ...withChanges(refusal, previous, object) }, write && release.helm)
  else written.set(identityOf(object), object)
  if (!isWorkload(object) || (refusal && existing)) return
  if (refusal && !(await installer.create(object))) run.broken.add(describeObject(object))
  if (existing) await checkDroppedReplicas(run, object, existing)
  run.applied.set(identityOf(object), object)
}

/** `helm` names the program that sent the request. Otherwise it was a server-side apply. */
export function reportRefusal({ ledger, installer }: Rehearsal, failure: HelmFailure, helm?: string): void {
  const { rule, message, field, isInvalid, changes } = failure
  const object = installer.scoped(failure.object)
  if (rule === 'helm-failed')
    return ledger.add({ rule, object, field, message: `${helm} fails: ${message}`, remedy: "Change the chart as Helm's message asks." })
  const isUpgrade = rule === 'upgrade-refused'
  const what = `${isUpgrade ? 'to upgrade ' : ''}${describeObject(object)} with ${helm ?? 'server-side apply'}`
  ledger.add({
    rule,
    object,
    field,
    message: `The API server refuses ${what}${changes ? `, after a change of ${some(changes)}` : ''}: ${message}`,
    remedy:
      isUpgrade && isInvalid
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
