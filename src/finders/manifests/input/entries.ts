/** Turns the input into objects that can be applied to a new cluster. */

import { grouped } from '../../../base/lists.js'
import { isRecord } from '../../../base/records.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { hookAnnotations } from '../../../kubernetes/api/meta/release-hooks.js'
import { isTerminalPhase } from '../../../kubernetes/api/pods/phase.js'
import { annotationOf, identityOf, isKind, isWorkload, itemsOf, podMetadataOf, valueAt } from '../objects.js'
import type { Manifest } from '../types.js'
import type { Assumptions } from './assumptions.js'

export type ReleaseEvent = 'install' | 'upgrade' | 'rollback' | 'uninstall'

/** One object of the input, in two forms: `manifest` as the user wrote it, and `object` as the simulated cluster gets it. */
export interface Entry {
  /** A copy, which later stages change in place. */
  readonly object: KubeObject
  readonly manifest: Manifest
  /** Whether the API server has accepted it from Helm, as it is written. */
  readonly isValidated?: boolean
}

const clusterKinds = [
  'Node',
  'Namespace',
  'PersistentVolume',
  'scheduling.k8s.io/PriorityClass',
  'node.k8s.io/RuntimeClass',
  'storage.k8s.io/StorageClass',
]
const namespacedKinds = [
  'Service',
  'ServiceAccount',
  'Secret',
  'ConfigMap',
  'PersistentVolumeClaim',
  'ResourceQuota',
  'LimitRange',
  'policy/PodDisruptionBudget',
  'autoscaling/HorizontalPodAutoscaler',
]

/** Whether the object matters to how pods run. Others, such as an Ingress or a Role, are only validated. */
export const affectsPods = (object: KubeObject): boolean => isWorkload(object) || isKind(object, ...clusterKinds, ...namespacedKinds)

/** Whether the object was read from a running cluster, as by `kubectl get -o yaml`. */
export const isExported = ({ metadata }: KubeObject): boolean => Boolean(metadata.uid || metadata.resourceVersion)

/** Keeps the last entry of each object. */
export const lastOfEach = (entries: readonly Entry[]): Entry[] => [
  ...new Map(entries.map((entry) => [identityOf(entry.object), entry])).values(),
]

/** The entries of one release, without repeated definitions and without the exported objects that a cluster creates itself. */
export function entriesOf(manifests: readonly Manifest[], namespace: string, event: ReleaseEvent, assumed: Assumptions): Entry[] {
  const entries = new Map<string, Entry>()
  const workloads = manifests.map(({ object }) => object).filter(isWorkload)
  const workloadsByName = grouped(workloads, ({ metadata }) => metadata.name)
  for (const [i, manifest] of manifests.entries()) {
    if (isExported(manifest.object) && isMadeByCluster(manifest.object, workloadsByName)) continue
    const copy = copyOf(manifest.object, namespace, `${event}${i}`)
    const object = manifest.helm === 'output' ? inServedVersion(copy, assumed) : copy
    if (!object) continue
    // A hook can have the name of an ordinary object, or of a hook for another event.
    const key = [identityOf(object), ...hookAnnotations.map((name) => annotationOf(object, name))].join(' ')
    if (entries.has(key))
      assumed.assume('last-definition', 'These are defined twice, and the last definition counts', describeObject(object))
    entries.set(key, { object, manifest })
  }
  return [...entries.values()]
}

/** The removed versions that charts fall back to, each with its successor, or with '' if no successor has the same fields. */
const fallbacks: Readonly<Record<string, string>> = {
  'policy/v1beta1 PodDisruptionBudget': 'policy/v1',
  'batch/v1beta1 CronJob': 'batch/v1',
  'autoscaling/v2beta2 HorizontalPodAutoscaler': 'autoscaling/v2',
  'apiregistration.k8s.io/v1beta1 APIService': 'apiregistration.k8s.io/v1',
  'scheduling.k8s.io/v1beta1 PriorityClass': 'scheduling.k8s.io/v1',
  'storage.k8s.io/v1beta1 CSIDriver': 'storage.k8s.io/v1',
  'autoscaling/v2beta1 HorizontalPodAutoscaler': '',
  'extensions/v1beta1 Ingress': '',
  'networking.k8s.io/v1beta1 Ingress': '',
  'policy/v1beta1 PodSecurityPolicy': '',
}

/** The object in an API version that still exists, or undefined if it cannot be converted. */
function inServedVersion(object: KubeObject, assumed: Assumptions): KubeObject | undefined {
  const apiVersion = fallbacks[`${object.apiVersion} ${object.kind}`]
  if (apiVersion === undefined) return object
  assumed.assume(
    'template-fallback',
    'These have a removed API version only because helm template had no cluster to ask',
    describeObject(object),
  )
  return apiVersion ? { ...object, apiVersion } : undefined
}

type ByName = ReadonlyMap<string, readonly KubeObject[]>

/** Whether the new cluster creates this exported object itself, as it does a Deployment's pods, or the object's work is over. */
function isMadeByCluster(object: KubeObject, workloads: ByName): boolean {
  const { name, namespace, deletionTimestamp } = object.metadata
  if (isKind(object, 'Service')) return name === 'kubernetes' && namespace === 'default'
  if (isKind(object, 'ConfigMap')) return name === 'kube-root-ca.crt'
  if (isKind(object, 'Event', 'events.k8s.io/Event', 'Endpoints', 'discovery.k8s.io/EndpointSlice', 'apps/ControllerRevision')) return true
  if (!isWorkload(object)) return false
  const hasEnded = isTerminalPhase(valueAt(object, 'status', 'phase')) || valueAt(object, 'status', 'completionTime')
  const isStaticPod = annotationOf(object, 'kubernetes.io/config.mirror')
  return Boolean(deletionTimestamp || hasEnded || isStaticPod) || hasOwnerIn(workloads, object)
}

/** An export may lack ReplicaSets, so a pod of the ReplicaSet web-7d4b9 also counts as owned by the Deployment web. */
function hasOwnerIn(workloads: ByName, { metadata }: KubeObject): boolean {
  const hashSuffix = `-${metadata.labels?.['pod-template-hash']}`
  return itemsOf(metadata.ownerReferences).some(({ kind, name }) => {
    const names = typeof name === 'string' && name.endsWith(hashSuffix) ? [name, name.slice(0, -hashSuffix.length)] : [name]
    const kinds = kind === 'ReplicaSet' ? [kind, 'Deployment'] : [kind]
    const candidates = names.flatMap((one) => workloads.get(one) ?? [])
    return candidates.some((one) => kinds.includes(one.kind) && one.metadata.namespace === metadata.namespace)
  })
}

/** The API server shortens a `generateName` so that the name has at most this length. */
const generatedNameMax = 63

/** A copy that a new cluster accepts: without status, and without what a server assigns. `suffix` completes a `generateName`. */
export function copyOf(given: KubeObject, defaultNamespace: string, suffix: string): KubeObject {
  // Only what affects pods is changed later, and so needs a deep copy.
  const { status: _, ...object } = isWorkload(given) ? withoutNulls(given) : affectsPods(given) ? structuredClone(given) : given
  const metadata = { ...object.metadata }
  for (const field of serverFields) delete metadata[field]
  metadata.name ||= `${String(metadata.generateName).slice(0, generatedNameMax - suffix.length)}${suffix}`
  if (isKind(given, ...clusterKinds)) delete metadata.namespace
  else metadata.namespace ||= defaultNamespace
  const copy = { ...object, metadata } as KubeObject
  const { spec } = copy
  if (isRecord(spec) && isKind(copy, 'Service')) dropAddresses(spec)
  if (isRecord(spec) && isExported(given)) dropBindings(copy, spec)
  return copy
}

/** The entry's object before the check changed more than its metadata. */
export function asWritten({ object: { apiVersion, metadata }, manifest }: Entry): KubeObject {
  const { status: _, ...written } = isWorkload(manifest.object) ? withoutNulls(manifest.object) : manifest.object
  return { ...written, apiVersion, metadata }
}

/** The metadata that a copy loses. Owners and finalizers belong to controllers that do not run here. */
const serverFields = [
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'managedFields',
  'ownerReferences',
  'finalizers',
] as const

/** A deep copy without the fields that have no value, of which templates leave many. */
function withoutNulls<T>(value: T): T {
  if (Array.isArray(value)) return value.map(withoutNulls) as T
  if (!isRecord(value)) return value
  return Object.fromEntries(Object.entries(value).flatMap(([key, one]) => (one === null ? [] : [[key, withoutNulls(one)]]))) as T
}

/** Lets the new cluster assign a Service's addresses and node ports. The address families and ranges of the user's are unknown. */
function dropAddresses(spec: Record<string, unknown>): void {
  for (const field of ['ipFamilies', 'ipFamilyPolicy', 'healthCheckNodePort']) delete spec[field]
  if (spec['clusterIP'] !== 'None') delete spec['clusterIP']
  if (valueAt(spec, 'clusterIPs', 0) !== 'None') delete spec['clusterIPs']
  for (const port of itemsOf(spec['ports'] as { nodePort?: number }[])) if (spec['type'] !== 'ClusterIP') delete port.nodePort
}

/** Removes what ties an exported object to the uids and decisions of its cluster. */
function dropBindings(object: KubeObject, spec: Record<string, unknown>): void {
  const { claimRef } = spec
  if (isKind(object, 'PersistentVolume') && isRecord(claimRef))
    spec['claimRef'] = { namespace: claimRef['namespace'], name: claimRef['name'] }
  if (isKind(object, 'PersistentVolumeClaim')) delete object.metadata.annotations
  if (isKind(object, 'Pod'))
    for (const field of ['nodeName', 'priority', 'preemptionPolicy', 'overhead', 'ephemeralContainers']) delete spec[field]
  dropJobSelector(object)
}

/** Removes the selector and labels that an API server derived from a Job's uid. */
export function dropJobSelector(object: KubeObject): void {
  const { spec } = object
  if (!isKind(object, 'batch/Job') || !isRecord(spec) || spec['manualSelector']) return
  delete spec['selector']
  for (const label of ['controller-uid', 'batch.kubernetes.io/controller-uid']) delete podMetadataOf(object).labels?.[label]
}
