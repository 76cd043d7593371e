/** Has the API server validate the objects that do not affect pods, and their upgrade. */
import type { KubeObject } from '../../../api/meta/object.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { collectorActor } from '../../lean.js'
import { identityOf, isHook, isKind, valueAt } from '../objects.js'
import type { Rehearsal } from '../rehearsal.js'
import { reportRefusal } from './release.js'

const isDefinition = (object: KubeObject): boolean => isKind(object, 'apiextensions.k8s.io/CustomResourceDefinition')
/** These would change how the API server treats the other objects. */
const extendsServer = ({ apiVersion }: KubeObject): boolean =>
  /^(admissionregistration|apiregistration|flowcontrol\.apiserver)\.k8s\.io\//.test(apiVersion)

export async function validate(run: Rehearsal): Promise<void> {
  const {
    ledger,
    installer,
    spec: { release, upgrade, steps },
  } = run
  if (!steps.includes('validate') || release.passive.length + (upgrade?.passive.length ?? 0) === 0) return
  ledger.beginPhase('validate')
  // It would watch every new resource.
  await run.sim.supervisor.stopChild(collectorActor)
  const created = new Set<string>()
  const replaced = new Set([...(upgrade?.passive ?? []), ...(upgrade?.removed ?? [])].map(identityOf))
  for (const { passive } of upgrade ? [release, upgrade] : [release]) {
    const isFirst = passive === release.passive
    ledger.act(isFirst ? 'The manifests are applied' : 'The new manifests are applied')
    for (const objects of [passive.filter(isDefinition), passive.filter((one) => !isDefinition(one))]) {
      for (const object of objects) {
        ledger.isOld = isFirst && replaced.has(identityOf(object))
        await validateOne(run, object, created)
      }
      if (objects.some(isDefinition)) await run.settle().then(() => installer.discover())
    }
  }
  ledger.isOld = false
}

async function validateOne(run: Rehearsal, object: KubeObject, created: Set<string>): Promise<void> {
  const { ledger, installer, spec } = run
  if (installer.isCustom(object)) {
    ledger.assumed.add('No controller acts on these kinds of custom resource', object.kind)
    const definition = run.cluster
      .all('apiextensions.k8s.io/CustomResourceDefinition')
      .find((one) => valueAt(one, 'spec', 'names', 'kind') === object.kind)
    // A webhook may convert it, or fill in its required fields.
    const hasWebhook =
      valueAt(definition, 'spec', 'conversion', 'strategy') === 'Webhook' ||
      (spec.upgrade ?? spec.release).passive.some(({ kind }) => kind === 'MutatingWebhookConfiguration')
    if (!installer.typeOf(object) || hasWebhook) return ledger.assumed.add('These kinds of custom resource are valid', object.kind)
  }
  if (extendsServer(object)) ledger.assumed.add('These change and refuse no request', describeObject(installer.scoped(object)))
  const isDryRun = extendsServer(object) || (isHook(object) && !isDefinition(object))
  const refusal = await installer.apply(object, isDryRun)
  ledger.hit('validate')
  if (refusal) reportRefusal(run, object, refusal, created.has(identityOf(object)))
  else if (!isDryRun) created.add(identityOf(object))
}
