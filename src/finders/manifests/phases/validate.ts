/**
 * The step `validate`: has the API server validate the objects that it has not yet seen as the user wrote them. There are two sorts:
 *
 * - Passive objects, such as roles and CRDs. The installation left them out, because they do not affect pods.
 * - Objects that the check rewrote before it installed them, such as a Service with a fixed node port.
 *
 * This step comes last, because it stops controllers and deletes objects.
 */

import { collectorActor } from '../../../cluster/sim/lean.js'
import { groupKindOf } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import type { MutatingWebhook } from '../../../kubernetes/api/types/admissionregistration-v1.js'
import { affectsPods } from '../input/entries.js'
import { assumeInert, reportRefusal } from '../install/writes.js'
import {
  defines,
  extendsServer,
  groupOf,
  identityOf,
  isDefinition,
  isKind,
  isTemporary,
  itemsOf,
  kindsDefinedBy,
  valueAt,
} from '../objects.js'
import { type Refusal, withChanges } from '../refusal.js'
import type { Rehearsal } from '../rehearsal.js'
import { rangeOf, withoutIpv6 } from '../service-ranges.js'

export async function validate(run: Rehearsal): Promise<void> {
  if (!run.spec.steps.includes('validate')) return
  await applyUnvalidated(run)
  reportMissingNamespaces(run)
}

/** Reports the objects that Flux or Argo CD would refuse for lack of a namespace. It runs last, since a custom resource's scope comes from its CRD. */
function reportMissingNamespaces({ spec, installer, ledger }: Rehearsal): void {
  const namespaced = spec.withoutNamespace?.filter((object) => installer.typeOf(object)?.namespaced) ?? []
  if (namespaced.length > 0) ledger.beginPhase('validate')
  for (const object of namespaced)
    ledger.add({
      rule: 'refused',
      object,
      field: ['metadata', 'namespace'],
      message: `${object.kind} ${object.metadata.name} is not applied, because neither it nor its application names a namespace.`,
      remedy: 'Set metadata.namespace, spec.targetNamespace of the Flux Kustomization, or spec.destination.namespace of the Application.',
    })
}

async function applyUnvalidated(run: Rehearsal): Promise<void> {
  const {
    ledger,
    installer,
    spec: { release, upgrade },
  } = run
  const releases = upgrade ? [release, upgrade] : [release]
  const all = releases.flatMap(({ unvalidated }) => unvalidated)
  if (all.length === 0) return
  ledger.beginPhase('validate')
  // The garbage collector would start a watch for every new CRD, which only costs time.
  await run.sim.supervisor.stopChild(collectorActor)
  await removeRewritten(run, all.filter(affectsPods))
  // The accepted objects, by identityOf(). A second write of one of them is an upgrade.
  const created = new Map<string, KubeObject>()
  const replaced = new Set([...(upgrade?.unvalidated ?? []), ...(upgrade?.removed ?? [])].map(identityOf))
  for (const current of releases) {
    const { unvalidated } = current
    installer.writeModes = current.writeModes
    const isFirst = current === release
    ledger.act(isFirst ? 'The manifests are applied' : 'The new manifests are applied')
    // CRDs come first, so that their custom resources are served.
    for (const objects of [unvalidated.filter(isDefinition), unvalidated.filter((one) => !isDefinition(one))]) {
      for (const object of objects) {
        ledger.isOld = isFirst && replaced.has(identityOf(object))
        if (affectsPods(object)) await validateAsWritten(run, object, created)
        else await validatePassive(run, object, created)
      }
      if (objects.some(isDefinition)) await run.settle().then(() => installer.discover())
    }
  }
  ledger.isOld = false
}

const workloadControllers = ['daemonset', 'deployment', 'job', 'replicaset', 'replicationcontroller', 'statefulset']

/** Deletes the rewritten versions of these objects, and stops the controllers that would act on the originals. */
async function removeRewritten({ sim, installer, cluster, applied, watchers }: Rehearsal, objects: readonly KubeObject[]): Promise<void> {
  if (objects.length === 0) return
  watchers.clear()
  applied.clear()
  for (const name of [...workloadControllers, 'persistentvolume-binder']) await sim.supervisor.stopChild(`${name}-controller`)
  // All Services are deleted, because the random port or address of any of them could be the one that a manifest requests.
  const services = cluster.all('Service').filter(({ metadata }) => metadata.name !== 'kubernetes')
  const exists = (object: KubeObject): boolean => Boolean(cluster.get(groupKindOf(object), object.metadata.namespace, object.metadata.name))
  for (const object of [...services, ...objects].filter((one) => !isKind(one, 'Pod') && exists(one))) {
    await installer.delete(object)
    await installer.patch(object, { metadata: { finalizers: null } })
  }
}

/** Applies the original of a rewritten object. Only invalid fields are reported, as the installation has tested quotas and policies. */
async function validateAsWritten(run: Rehearsal, written: KubeObject, created: Map<string, KubeObject>): Promise<void> {
  const previous = created.get(identityOf(written))
  const range = isKind(written, 'Service') && rangeOf(written)
  if (range) await run.installer.apply(range).then(() => run.sleep(1_000))
  const isDryRun = isKind(written, 'Pod') || isHook(written) || isTemporary(written)
  const object = adaptedForValidation(written, previous)
  const refusal = await run.installer.apply(object, isDryRun)
  if (refusal?.isInvalid) report(run, written, refusal, previous)
  else if (!refusal && !isDryRun) created.set(identityOf(written), written)
}

/** Changes the fields that this cluster would refuse although the user's cluster may accept them. */
function adaptedForValidation(written: KubeObject, previous: KubeObject | undefined): KubeObject {
  if (isKind(written, 'Service')) return withoutIpv6(written)
  // The rewritten Pod still exists under the original name.
  if (isKind(written, 'Pod')) return { ...written, metadata: { ...written.metadata, name: 'as-written' } }
  if (!previous || !isKind(written, 'PersistentVolumeClaim')) return written
  // Only a bound claim may change these fields, and nothing binds claims in this step. So the fields keep their previous values.
  const [resources, volumeAttributesClassName] = ['resources', 'volumeAttributesClassName'].map((field) => valueAt(previous, 'spec', field))
  return { ...written, spec: { ...(written['spec'] as object), resources, volumeAttributesClassName } }
}

const report = (run: Rehearsal, object: KubeObject, refusal: Refusal, previous: KubeObject | undefined): void =>
  reportRefusal(run, { rule: previous ? 'upgrade-refused' : 'refused', object, ...withChanges(refusal, previous, object) })

function mayMutate(configuration: KubeObject, object: KubeObject): boolean {
  const webhooks = configuration.kind === 'MutatingWebhookConfiguration' ? itemsOf(configuration['webhooks'] as MutatingWebhook[]) : []
  const groups = webhooks.flatMap(({ rules }) => itemsOf(rules)).flatMap(({ apiGroups }) => apiGroups)
  return groups.includes('*') || groups.includes(groupOf(object))
}

/** Whether the API server would refuse the custom resource as unknown, because its kind is misspelled or its CRD lacks its version. */
function isUnserved({ installer, spec }: Rehearsal, object: KubeObject): boolean {
  if (installer.typeOf(object)) return false
  const defined = [...spec.release.passive, ...(spec.upgrade?.passive ?? [])].flatMap(kindsDefinedBy)
  const versions = defined.filter((one) => groupKindOf(one) === groupKindOf(object))
  if (versions.length > 0) return !versions.some(({ apiVersion }) => apiVersion === object.apiVersion)
  return installer.intendedKindOf(object, defined) !== undefined
}

/** Whether a custom resource has its CRD, and no webhook could convert it or fill in its required fields. */
function canValidateCustom({ cluster, installer, spec }: Rehearsal, object: KubeObject): boolean {
  const definitions = cluster.all('apiextensions.k8s.io/CustomResourceDefinition')
  const definition = definitions.find((one) => defines(one, object))
  const mayBeConverted = valueAt(definition, 'spec', 'conversion', 'strategy') === 'Webhook'
  const mayBeMutated = (spec.upgrade ?? spec.release).passive.some((one) => mayMutate(one, object))
  return installer.typeOf(object) !== undefined && !mayBeConverted && !mayBeMutated
}

async function validatePassive(run: Rehearsal, object: KubeObject, created: Map<string, KubeObject>): Promise<void> {
  const { ledger, installer } = run
  const isRefused = installer.isCustom(object) && isUnserved(run, object)
  if (!isRefused) assumeInert(run, object)
  if (installer.isCustom(object) && !isRefused && !canValidateCustom(run, object))
    return ledger.assumed.assume('custom-resource', 'These kinds of custom resource are valid', object.kind)
  // Two sorts of object are applied as dry runs. A stored webhook configuration would intercept the later writes. A stored hook would be
  // updated by the upgrade, whereas Helm creates a hook again for each release.
  const isDryRun = extendsServer(object) || (isHook(object) && !isDefinition(object))
  const refusal = await installer.apply(object, isDryRun)
  ledger.hit('validate')
  if (refusal) report(run, object, refusal, created.get(identityOf(object)))
  else if (!isDryRun) created.set(identityOf(object), object)
}
