/** Finds the Kubernetes versions, feature gates and API versions with which a refused object would be valid. */

import { codeOf } from '../../base/errors.js'
import { defaultKubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { memoized } from '../../base/memo.js'
import { componentsOf } from '../../cluster/config/gate-effects.js'
import { decodeLoosely } from '../../kubernetes/api/codec/body.js'
import { dropGatedFields } from '../../kubernetes/api/gates/drop.js'
import { type GateName, gateAt, gateTable, isGateOn } from '../../kubernetes/api/gates/history.js'
import { canonicalJson } from '../../kubernetes/api/meta/equality.js'
import { apiVersionOf, type KubeObject } from '../../kubernetes/api/meta/object.js'
import { ApiError } from '../../kubernetes/api/meta/status.js'
import { builtinRegistry, Registry, type ServedApis } from '../../kubernetes/api/registry.js'
import { validateObjectMeta } from '../../kubernetes/api/validation/object-meta.js'
import { validateAs } from '../../kubernetes/api/validation/older-releases.js'
import { isDefinition } from './objects.js'
import type { RehearsalSpec } from './rehearsal-spec.js'
import { flagsOf, readApiChoice } from './served-apis.js'

/**
 * Returns sentences for a remedy, each with a space before it. Returns '' if nothing else would help, or if the object is valid by itself,
 * as when a quota refuses it.
 */
export function otherClustersFor(object: KubeObject, spec: RehearsalSpec): string {
  const own = { ...spec.apis, kubernetesVersion: kubernetesVersions.find((one) => one === spec.kubernetesVersion) }
  const registry = registryOf(own)
  if (isValid(object, registry)) return ''
  const isValidWith = (served: ServedApis | undefined): boolean => served !== undefined && isValid(object, registryOf(served))
  const versions = kubernetesVersions.filter((version) => isValidWith(changed({ ...own, kubernetesVersion: version })))
  const setting = registry.kinds().some((kind) => apiVersionOf(kind) === object.apiVersion && kind.kind === object.kind)
    ? helpfulGate(object, registry, own)
    : isValidWith(changed({ ...own, apisOn: [...(own.apisOn ?? []), object.apiVersion] })) && `runtime-config=${object.apiVersion}=true`
  return [
    versions.length > 0 ? ` It is valid in Kubernetes ${versions.join(', ')}: if you run that, set --kubernetes-version.` : '',
    setting ? ` It is valid with --kube-apiserver-arg ${setting}, if your cluster has that setting.` : '',
  ].join('')
}

/** Returns the flag that changes one gate so that the object is valid. */
function helpfulGate(object: KubeObject, registry: Registry, own: ServedApis): string | undefined {
  // No gate affects the validation of a CRD, which can take long.
  if (isDefinition(object)) return undefined
  const kinds = registry.kinds().filter(({ kind }) => kind === object.kind)
  for (const name of changeableGates(registry)) {
    const isOn = !isGateOn(name, own)
    const others = (names: readonly string[] = []): string[] => names.filter((one) => one !== name)
    const served = {
      ...own,
      gatesOn: others(own.gatesOn).concat(isOn ? name : []),
      gatesOff: others(own.gatesOff).concat(isOn ? [] : name),
    }
    if (isValid(object, new Registry(registry.schemas, kinds, served)) && changed(served)) return `feature-gates=${name}=${isOn}`
  }
  return undefined
}

const changeableGates = memoized(({ kubernetesVersion }: Registry): GateName[] =>
  (Object.keys(gateTable) as GateName[]).filter(
    (name) => gateAt(name, kubernetesVersion)?.isLocked === false && componentsOf(name).includes('apiServer'),
  ),
)

/** Resolves the settings as a check would. Returns undefined if a check would refuse them. */
function changed(served: ServedApis): ServedApis | undefined {
  const { kubernetesVersion } = served
  try {
    return { kubernetesVersion, ...readApiChoice({ kubernetesVersion, kubeApiServer: flagsOf(served) }).served }
  } catch (error) {
    if (codeOf(error) !== 'InvalidOption') throw error
    return undefined
  }
}

const registries = new Map<string, Registry>()

function registryOf({ kubernetesVersion = defaultKubernetesVersion, ...served }: ServedApis): Registry {
  const key = canonicalJson([kubernetesVersion, served])
  const registry = registries.get(key) ?? builtinRegistry({ kubernetesVersion, ...served })
  registries.set(key, registry)
  return registry
}

/** Whether an API server without admission would create the object, and keep all its fields. */
function isValid(given: KubeObject, registry: Registry): boolean {
  const kind = registry.kinds().find((one) => apiVersionOf(one) === given.apiVersion && one.kind === given.kind)
  if (!kind) return false
  const { strategy, namespaced } = kind
  const context = { now: 0, uid: () => 'uid', ...registry.gates }
  try {
    const { object, strict } = decodeLoosely(given, { gvk: kind, schema: kind.schema }, registry)
    const written = canonicalJson(object)
    dropGatedFields(registry, kind, object)
    if (strict.length > 0 || canonicalJson(object) !== written) return false
    object.metadata = { ...object.metadata, uid: context.uid(), namespace: namespaced ? object.metadata.namespace || 'default' : '' }
    strategy.applyDefaults?.(object)
    strategy.prepareForCreate?.(object, context)
    const rule = strategy.nameRule
    const nameRule = typeof rule === 'function' ? (name: string, isPrefix: boolean) => rule(name, isPrefix, object, context) : rule
    const validate = () => [
      ...validateObjectMeta(object.metadata, { namespaced, nameRule }),
      ...(strategy.validate?.(object, context) ?? []),
    ]
    return validateAs(registry.kubernetesVersion, kind.kind, validate).length === 0
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return false
  }
}
