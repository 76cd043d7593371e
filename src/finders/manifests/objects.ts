/** Reads the objects of the input. The API server has not validated them yet, so any field may have the wrong type. */

import { getOwn, isRecord } from '../../base/records.js'
import { groupKindOf } from '../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Container, PodSpec, PodTemplateSpec } from '../../kubernetes/api/types/core-v1.js'
import type { FieldPath, ManifestObject } from './types.js'

const inSpec = ['spec', 'template']
/** Where each kind of workload has its pod template. A Pod is its own template. */
const templatePaths: Readonly<Record<string, FieldPath>> = {
  Pod: [],
  ReplicationController: inSpec,
  'apps/ReplicaSet': inSpec,
  'apps/Deployment': inSpec,
  'apps/StatefulSet': inSpec,
  'apps/DaemonSet': inSpec,
  'batch/Job': inSpec,
  'batch/CronJob': ['spec', 'jobTemplate', ...inSpec],
}

/** Whether the object has one of these kinds, written as 'apps/Deployment', or as 'Service' in the core group. */
export const isKind = (object: KubeObject, ...groupKinds: readonly string[]): boolean => groupKinds.includes(groupKindOf(object))

export const isWorkload = (object: KubeObject): boolean => Object.hasOwn(templatePaths, groupKindOf(object))

export const isBatch = (object: KubeObject): boolean => isKind(object, 'batch/Job', 'batch/CronJob')

/** Reads a nested field, as in valueAt(job, 'spec', 'suspend'). Returns undefined if any part of the path is missing. */
export const valueAt = (value: unknown, ...path: FieldPath): unknown =>
  path.reduce((parent, key) => (typeof parent === 'object' ? getOwn(parent as Record<string, unknown>, String(key)) : undefined), value)

/** Returns the elements of a list that are objects, and nothing if the value is not a list. */
export const itemsOf = <T>(list: readonly T[] | undefined): T[] => (Array.isArray(list) ? list.filter(isRecord) : []) as T[]

export const podSpecPath = (workload: KubeObject): FieldPath => [...(getOwn(templatePaths, groupKindOf(workload)) ?? []), 'spec']

export function podSpecOf(workload: KubeObject): PodSpec {
  const spec = valueAt(workload, ...podSpecPath(workload))
  return isRecord(spec) ? (spec as unknown as PodSpec) : { containers: [] }
}

export const podMetadataOf = (workload: KubeObject): NonNullable<PodTemplateSpec['metadata']> =>
  valueAt(workload, ...podSpecPath(workload).slice(0, -1), 'metadata') ?? {}

export const containersIn = (spec: PodSpec): Container[] => [...itemsOf(spec.initContainers), ...itemsOf(spec.containers)]

/** Like valueAt(), but returns undefined unless the value is a number of at least 0. */
export function numberAt(value: unknown, ...path: FieldPath): number | undefined {
  const found = valueAt(value, ...path)
  return typeof found === 'number' && found >= 0 ? found : undefined
}

export const replicasOf = (workload: KubeObject): number => numberAt(workload, 'spec', 'replicas') ?? 1

export const referenceOf = ({ kind, metadata }: KubeObject): ManifestObject => ({
  kind,
  namespace: metadata.namespace ?? '',
  name: metadata.name,
})

/** A key that is the same in every API version of an object, such as 'apps/Deployment default/web'. */
export const identityOf = (object: KubeObject): string =>
  `${groupKindOf(object)} ${object.metadata.namespace ?? ''}/${object.metadata.name}`

export const annotationOf = ({ metadata }: KubeObject, key: string): string => String(valueAt(metadata, 'annotations', key) ?? '')

/** Whether the first object is an autoscaler whose target is the second. */
export const scales = (autoscaler: KubeObject, { kind, metadata }: KubeObject): boolean =>
  isKind(autoscaler, 'autoscaling/HorizontalPodAutoscaler') &&
  autoscaler.metadata.namespace === metadata.namespace &&
  valueAt(autoscaler, 'spec', 'scaleTargetRef', 'kind') === kind &&
  valueAt(autoscaler, 'spec', 'scaleTargetRef', 'name') === metadata.name

/** The items of an annotation such as helm.sh/hook, in lower case. */
export const annotationList = (object: KubeObject, key: string): string[] =>
  annotationOf(object, key)
    .toLowerCase()
    .match(/[^\s,]+/g) ?? []

/** Whether the object is a Job that the cluster deletes after it has finished. */
export const isTemporary = (object: KubeObject): boolean => numberAt(object, 'spec', 'ttlSecondsAfterFinished') !== undefined

export const isDefinition = (object: KubeObject): boolean => isKind(object, 'apiextensions.k8s.io/CustomResourceDefinition')

/** The API group: 'apps' for apps/v1, and '' for v1. */
export const groupOf = ({ apiVersion }: Pick<KubeObject, 'apiVersion'>): string => apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))

/** Whether `definition` is the CRD of the object's kind. */
export const defines = (definition: KubeObject, object: Pick<KubeObject, 'apiVersion' | 'kind'>): boolean =>
  isDefinition(definition) &&
  valueAt(definition, 'spec', 'group') === groupOf(object) &&
  valueAt(definition, 'spec', 'names', 'kind') === object.kind

/** Whether `written` is the manifest of the given object in the cluster. `namespace` applies to a manifest without a namespace. */
export function isManifestOf(written: KubeObject, { kind, metadata }: Pick<KubeObject, 'kind' | 'metadata'>, namespace: string): boolean {
  const { name, generateName = '' } = written.metadata
  const hasName = name ? name === metadata.name : Boolean(metadata.name?.startsWith(generateName))
  const hasNamespace = !metadata.namespace || metadata.namespace === (written.metadata.namespace || namespace)
  return written.kind === kind && hasName && hasNamespace
}

export const builtInNamespaces = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

export const namespaceObject = (name: string): KubeObject => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })

/** Whether the object changes how the API server handles requests, as a webhook, an APIService or a FlowSchema does. */
export const extendsServer = ({ apiVersion }: KubeObject): boolean =>
  /^(admissionregistration|apiregistration|flowcontrol\.apiserver)\.k8s\.io\//.test(apiVersion)

export type KindRef = Pick<KubeObject, 'apiVersion' | 'kind'>

/** Returns the kind that a CRD defines, once for each served version. Returns [] for an object that is not a CRD. */
export function kindsDefinedBy(definition: KubeObject): KindRef[] {
  if (!isDefinition(definition)) return []
  const group = valueAt(definition, 'spec', 'group')
  const kind = String(valueAt(definition, 'spec', 'names', 'kind'))
  const versions = itemsOf(valueAt(definition, 'spec', 'versions') as { name: string; served?: boolean }[])
  return versions.filter(({ served }) => served).map(({ name }) => ({ apiVersion: `${group}/${name}`, kind }))
}

/** Returns a CRD that accepts any content, and serves every version in `uses`. All `uses` must have the same group and kind. */
export function assumedDefinition(uses: readonly KindRef[]): KubeObject {
  const first = uses[0] as KindRef
  const group = groupOf(first)
  const plural = `${first.kind
    .toLowerCase()
    .replace(/(?<![aeiou])y$/, 'ie')
    .replace(/(s|x|z|ch|sh)$/, '$1e')}s`
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [...new Set(uses.map(({ apiVersion }) => apiVersion.slice(group.length + 1)))]
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved, assumed' } },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind: first.kind, plural },
      versions: versions.map((name, i) => ({ name, served: true, storage: i === 0, schema })),
    },
  }
}
