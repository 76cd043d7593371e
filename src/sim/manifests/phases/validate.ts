/** Has the API server validate the objects that the installation left out or changed, and their upgrade. */
import type { KubeObject } from '../../../api/meta/object.js'
import { groupKindOf } from '../../../checks/invariants/cluster-state.js'
import { collectorActor } from '../../lean.js'
import { affectsPods } from '../input/entries.js'
import { assumeInert, reportRefusal } from '../install/writes.js'
import { extendsServer, identityOf, isDefinition, isHook, isKind, isTemporary, valueAt } from '../objects.js'
import { type Refusal, withChanges } from '../refusal.js'
import type { Rehearsal } from '../rehearsal.js'
import { rangeOf, withoutIpv6 } from '../service-ranges.js'

export async function validate(run: Rehearsal): Promise<void> {
  const {
    ledger,
    installer,
    spec: { release, upgrade, steps },
  } = run
  const releases = upgrade ? [release, upgrade] : [release]
  const all = releases.flatMap(({ unvalidated }) => unvalidated)
  if (!steps.includes('validate') || all.length === 0) return
  ledger.beginPhase('validate')
  // It would watch every new resource.
  await run.sim.supervisor.stopChild(collectorActor)
  await removeRewritten(run, all.filter(affectsPods))
  const created = new Map<string, KubeObject>()
  const replaced = new Set([...(upgrade?.unvalidated ?? []), ...(upgrade?.removed ?? [])].map(identityOf))
  for (const [i, { unvalidated }] of releases.entries()) {
    ledger.act(i === 0 ? 'The manifests are applied' : 'The new manifests are applied')
    for (const objects of [unvalidated.filter(isDefinition), unvalidated.filter((one) => !isDefinition(one))]) {
      for (const object of objects) {
        ledger.isOld = i === 0 && replaced.has(identityOf(object))
        await (affectsPods(object) ? validateAsWritten : validateOne)(run, object, created)
      }
      if (objects.some(isDefinition)) await run.settle().then(() => installer.discover())
    }
  }
  ledger.isOld = false
}

const podMakers = ['daemonset', 'deployment', 'job', 'replicaset', 'replicationcontroller', 'statefulset']

/** Makes way for these objects as they were written. No controller acts on them. */
async function removeRewritten({ sim, installer, cluster, applied, watchers }: Rehearsal, objects: readonly KubeObject[]): Promise<void> {
  if (objects.length === 0) return
  watchers.clear()
  applied.clear()
  for (const name of [...podMakers, 'persistentvolume-binder']) await sim.supervisor.stopChild(`${name}-controller`)
  // The other Services have random ports and addresses, which could be those that a manifest asks for.
  const services = cluster.all('Service').filter(({ metadata }) => metadata.name !== 'kubernetes')
  for (const object of [...services, ...objects].filter(
    (one) => !isKind(one, 'Pod') && cluster.get(groupKindOf(one), one.metadata.namespace, one.metadata.name),
  )) {
    await installer.delete(object)
    await installer.patch(object, { metadata: { finalizers: null } })
  }
}

/** Only the validity of the fields counts. The installation has shown whether quotas and policies allow the object. */
async function validateAsWritten(run: Rehearsal, written: KubeObject, created: Map<string, KubeObject>): Promise<void> {
  const previous = created.get(identityOf(written))
  const range = isKind(written, 'Service') && rangeOf(written)
  if (range) await run.installer.apply(range).then(() => run.sleep(1_000))
  const isDryRun = isKind(written, 'Pod') || isHook(written) || isTemporary(written)
  const object = comparable(written, previous)
  const refusal = await run.installer.apply(object, isDryRun)
  if (refusal?.isInvalid) report(run, written, refusal, previous)
  else if (!refusal && !isDryRun) created.set(identityOf(written), written)
}

function comparable(written: KubeObject, previous: KubeObject | undefined): KubeObject {
  if (isKind(written, 'Service')) return withoutIpv6(written)
  // The rewritten Pod still has the name.
  if (isKind(written, 'Pod')) return { ...written, metadata: { ...written.metadata, name: 'as-written' } }
  if (!previous || !isKind(written, 'PersistentVolumeClaim')) return written
  // These can change only in a claim that is bound.
  const [resources, volumeAttributesClassName] = ['resources', 'volumeAttributesClassName'].map((field) => valueAt(previous, 'spec', field))
  return { ...written, spec: { ...(written['spec'] as object), resources, volumeAttributesClassName } }
}

const report = (run: Rehearsal, object: KubeObject, refusal: Refusal, previous: KubeObject | undefined): void =>
  reportRefusal(run, { rule: previous ? 'upgrade-refused' : 'refused', object, ...withChanges(refusal, previous, object) })

async function validateOne(run: Rehearsal, object: KubeObject, created: Map<string, KubeObject>): Promise<void> {
  const { ledger, installer, spec } = run
  assumeInert(run, object)
  if (installer.isCustom(object)) {
    const definition = run.cluster
      .all('apiextensions.k8s.io/CustomResourceDefinition')
      .find((one) => valueAt(one, 'spec', 'names', 'kind') === object.kind)
    // A webhook may convert it, or fill in its required fields.
    const hasWebhook =
      valueAt(definition, 'spec', 'conversion', 'strategy') === 'Webhook' ||
      (spec.upgrade ?? spec.release).passive.some(({ kind }) => kind === 'MutatingWebhookConfiguration')
    if (!installer.typeOf(object) || hasWebhook) return ledger.assumed.add('These kinds of custom resource are valid', object.kind)
  }
  const isDryRun = extendsServer(object) || (isHook(object) && !isDefinition(object))
  const refusal = await installer.apply(object, isDryRun)
  ledger.hit('validate')
  if (refusal) report(run, object, refusal, created.get(identityOf(object)))
  else if (!isDryRun) created.set(identityOf(object), object)
}
