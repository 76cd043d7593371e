/** Chooses the objects of other applications that one application needs beside it, such as its Namespace, its Secrets and its budget. */

import { stringsIn } from '../../../base/records.js'
import { groupKindOf } from '../../../faults/verdicts/invariants/cluster-state.js'
import { matchesLabels } from '../../../kubernetes/api/meta/labels.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { queryOf } from '../../../kubernetes/api/scheduling/pod-info.js'
import { isDeployer } from '../input/gitops.js'
import { groupOf, identityOf, isDefinition, isKind, isWorkload, podMetadataOf, scales, valueAt } from '../objects.js'
import { namedBy, needsOf } from '../references.js'
import type { Manifest } from '../types.js'
import { fieldsAt, listAt, textAt } from './fields.js'

/** Any application can depend on these. */
const sharedKinds = ['Node', 'storage.k8s.io/StorageClass', 'storage.k8s.io/CSIDriver']
const clusterKinds = [...sharedKinds, 'Namespace', 'PersistentVolume', 'scheduling.k8s.io/PriorityClass', 'node.k8s.io/RuntimeClass']
const namespacedKinds = [
  ...['Secret', 'ConfigMap', 'ServiceAccount', 'PersistentVolumeClaim', 'Service', 'ResourceQuota', 'LimitRange'],
  ...['policy/PodDisruptionBudget', 'autoscaling/HorizontalPodAutoscaler'],
]

/** Whether the object can permit requests in its namespace, including those of other applications. */
export const permitsRequests = (object: KubeObject): boolean =>
  isKind(object, 'networking.k8s.io/NetworkPolicy', 'gateway.networking.k8s.io/ReferenceGrant')

/** The built-in groups have no dot, or end in k8s.io. */
const isCustom = (object: KubeObject): boolean => groupOf(object).includes('.') && !groupOf(object).endsWith('.k8s.io')

/** Whether the object only tells Flux or Argo CD what to deploy. */
export const isDeclaration = (object: KubeObject): boolean => isDeployer(object) || /^source\.\w+\.fluxcd\.io$/.test(groupOf(object))

/** Whether the object is of a kind that dependenciesOf() can choose. */
export const isShareable = (object: KubeObject): boolean =>
  isKind(object, ...clusterKinds, ...namespacedKinds) || permitsRequests(object) || (isCustom(object) && !isDeclaration(object))

/** Fills in `namespace` if the manifest names none. It removes the namespace from the cluster-scoped kinds in `clusterKinds`. */
export function inNamespace(manifest: Manifest, namespace: string): Manifest {
  const { object } = manifest
  const own = isKind(object, ...clusterKinds) ? undefined : object.metadata.namespace || namespace
  if (own === object.metadata.namespace) return manifest
  const { namespace: _, ...metadata } = object.metadata
  return { ...manifest, object: { ...object, metadata: { ...metadata, ...(own && { namespace: own }) } } }
}

/**
 * Returns the manifests among `others` that the `own` objects need. Both lists must have their namespaces filled in. If `others` has an
 * object twice, the first one is used.
 */
export function dependenciesOf(own: readonly KubeObject[], others: readonly Manifest[]): Manifest[] {
  const workloads = own.filter(isWorkload)
  const needs = workloads.flatMap(needsOf).map(({ object }) => object)
  const named = own.flatMap(namedBy)
  const needed = new Set(named.map(identityOf))
  const reached = new Set([...workloads, ...named].map(({ metadata }) => metadata.namespace))
  const namespaces = new Set(own.map(({ metadata }) => metadata.namespace))
  const isNeeded = (object: KubeObject): boolean => {
    const { name, namespace } = object.metadata
    if (needed.has(identityOf(object))) return true
    if (permitsRequests(object)) return reached.has(namespace)
    if (isKind(object, 'Namespace')) return namespaces.has(name)
    if (isKind(object, ...sharedKinds)) return workloads.length > 0
    if (!namespaces.has(namespace) || workloads.length === 0) return false
    if (isKind(object, 'ResourceQuota', 'LimitRange')) return true
    const isLocal = (one: KubeObject): boolean => one.metadata.namespace === namespace
    if (isCustom(object)) return needs.some((need) => isLocal(need) && mayCreate(object, need.metadata.name))
    return workloads.some((workload) => isLocal(workload) && actsOn(object, workload))
  }
  const candidates = others.filter(({ object }) => isShareable(object))
  const chosen = candidates.filter(({ object }) => isNeeded(object))
  const claims = [...own, ...chosen.map(({ object }) => object)].filter((one) => isKind(one, 'PersistentVolumeClaim'))
  const volumes = candidates.filter(({ object }) => isKind(object, 'PersistentVolume') && claims.some((claim) => isVolumeOf(object, claim)))
  const seen = new Set(own.map(identityOf))
  return [...chosen, ...volumes].filter(({ object }) => seen.size < seen.add(identityOf(object)).size)
}

/**
 * Whether an operator may create an object called `name` for this custom resource. That is assumed if the resource's spec mentions `name`,
 * or if `name` contains the resource's name.
 */
const mayCreate = (resource: KubeObject, name: string): boolean =>
  !/(Monitor|Rule|Policy|Route)$/.test(resource.kind) &&
  (name.includes(resource.metadata.name) || stringsIn(resource['spec']).includes(name))

function actsOn(object: KubeObject, workload: KubeObject): boolean {
  const { labels } = podMetadataOf(workload)
  const selector = valueAt(object, 'spec', 'selector')
  if (isKind(object, 'policy/PodDisruptionBudget')) return matchesLabels(queryOf(selector ?? undefined), labels)
  if (!isKind(object, 'Service')) return scales(object, workload)
  const required = Object.entries(fieldsAt(selector))
  return required.length > 0 && required.every(([key, value]) => valueAt(labels, key) === value)
}

function isVolumeOf(volume: KubeObject, claim: KubeObject): boolean {
  const { name, namespace } = claim.metadata
  const isReserved = textAt(volume, 'spec', 'claimRef', 'name') === name && textAt(volume, 'spec', 'claimRef', 'namespace') === namespace
  return isReserved || textAt(claim, 'spec', 'volumeName') === volume.metadata.name
}

/** Whether the object's kind may come from a CRD. The Gateway API and volume snapshots use CRDs although their groups end in k8s.io. */
export const mayNeedDefinition = (object: KubeObject): boolean => isCustom(object) || /^(gateway|snapshot)\./.test(groupOf(object))

/** Whether definitionsFor() needs this object, which is true of CRDs and mutating webhook configurations. */
export const concernsDefinitions = (object: KubeObject): boolean =>
  isDefinition(object) || isKind(object, 'admissionregistration.k8s.io/MutatingWebhookConfiguration')

/** The kind that a CRD defines, as groupKindOf() writes it. */
export const definedKind = (definition: KubeObject): string =>
  `${textAt(definition, 'spec', 'group')}/${textAt(definition, 'spec', 'names', 'kind')}`

/**
 * Returns the CRDs in `others` for the custom resources in `own`. It leaves out groups that a mutating webhook matches, because their
 * objects may be valid only after the webhook has changed them.
 */
export function definitionsFor(own: readonly KubeObject[], others: readonly Manifest[]): Manifest[] {
  const rules = others.flatMap(({ object }) => listAt(object, 'webhooks').flatMap((webhook) => listAt(webhook, 'rules')))
  const mutated = new Set(rules.flatMap((rule) => listAt(rule, 'apiGroups')))
  const wanted = new Set(own.filter((one) => !mutated.has(groupOf(one))).map(groupKindOf))
  for (const definition of own.filter(isDefinition)) wanted.delete(definedKind(definition))
  return others.filter(({ object }) => isDefinition(object) && wanted.delete(definedKind(object)))
}

/** What the CRDs add to a chart's `.Capabilities.APIVersions`. */
export const apiVersionsOf = (manifests: readonly Manifest[]): string[] =>
  manifests
    .filter(({ object }) => isDefinition(object))
    .flatMap(({ object }) =>
      listAt(object, 'spec', 'versions').flatMap((version) => {
        const apiVersion = `${textAt(object, 'spec', 'group')}/${textAt(version, 'name')}`
        return [apiVersion, `${apiVersion}/${textAt(object, 'spec', 'names', 'kind')}`]
      }),
    )
