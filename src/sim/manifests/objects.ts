/** Reads the objects of the input. The API server has not validated them yet, so any field may have the wrong type. */
import type { KubeObject } from '../../api/meta/object.js'
import type { Container, PodSpec, PodTemplateSpec } from '../../api/types/core-v1.js'
import { getOwn, isRecord } from '../../base/records.js'
import { groupKindOf } from '../../checks/invariants/cluster-state.js'
import type { FieldPath, ManifestObject } from './types.js'

const inSpec = ['spec', 'template']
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

export const isKind = (object: KubeObject, ...groupKinds: readonly string[]): boolean => groupKinds.includes(groupKindOf(object))

export const isWorkload = (object: KubeObject): boolean => Object.hasOwn(templatePaths, groupKindOf(object))

export const isBatch = (object: KubeObject): boolean => isKind(object, 'batch/Job', 'batch/CronJob')

export const valueAt = (value: unknown, ...path: FieldPath): unknown =>
  path.reduce((parent, key) => (typeof parent === 'object' ? getOwn(parent as Record<string, unknown>, String(key)) : undefined), value)

/** The objects in a list. */
export const itemsOf = <T>(list: readonly T[] | undefined): T[] => (Array.isArray(list) ? list.filter(isRecord) : []) as T[]

export const podSpecPath = (workload: KubeObject): FieldPath => [...(getOwn(templatePaths, groupKindOf(workload)) ?? []), 'spec']

export function podSpecOf(workload: KubeObject): PodSpec {
  const spec = valueAt(workload, ...podSpecPath(workload))
  return isRecord(spec) ? (spec as unknown as PodSpec) : { containers: [] }
}

export const podMetadataOf = (workload: KubeObject): NonNullable<PodTemplateSpec['metadata']> =>
  valueAt(workload, ...podSpecPath(workload).slice(0, -1), 'metadata') ?? {}

export const containersIn = (spec: PodSpec): Container[] => [...itemsOf(spec.initContainers), ...itemsOf(spec.containers)]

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

export const identityOf = (object: KubeObject): string =>
  `${groupKindOf(object)} ${object.metadata.namespace ?? ''}/${object.metadata.name}`

export const annotationOf = ({ metadata }: KubeObject, key: string): string => String(valueAt(metadata, 'annotations', key) ?? '')

export const scales = (autoscaler: KubeObject, { kind, metadata }: KubeObject): boolean =>
  isKind(autoscaler, 'autoscaling/HorizontalPodAutoscaler') &&
  autoscaler.metadata.namespace === metadata.namespace &&
  valueAt(autoscaler, 'spec', 'scaleTargetRef', 'kind') === kind &&
  valueAt(autoscaler, 'spec', 'scaleTargetRef', 'name') === metadata.name

/** Helm and Argo CD create a hook again for each release. */
export const isHook = (object: KubeObject): boolean => ['helm.sh/hook', 'argocd.argoproj.io/hook'].some((key) => annotationOf(object, key))

/** The items of an annotation such as helm.sh/hook, in lower case. */
export const annotationList = (object: KubeObject, key: string): string[] =>
  annotationOf(object, key)
    .toLowerCase()
    .match(/[^\s,]+/g) ?? []

/** A Job that the cluster deletes after it has finished. */
export const isTemporary = (object: KubeObject): boolean => numberAt(object, 'spec', 'ttlSecondsAfterFinished') !== undefined

export const isDefinition = (object: KubeObject): boolean => isKind(object, 'apiextensions.k8s.io/CustomResourceDefinition')

export const groupOf = ({ apiVersion }: Pick<KubeObject, 'apiVersion'>): string => apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))

export const defines = (definition: KubeObject, object: Pick<KubeObject, 'apiVersion' | 'kind'>): boolean =>
  isDefinition(definition) &&
  valueAt(definition, 'spec', 'group') === groupOf(object) &&
  valueAt(definition, 'spec', 'names', 'kind') === object.kind

/** Whether `written` is the manifest of an object in the cluster. `namespace` is that of manifests that name none. */
export function isManifestOf(written: KubeObject, { kind, metadata }: Pick<KubeObject, 'kind' | 'metadata'>, namespace: string): boolean {
  const { name, generateName = '' } = written.metadata
  const hasName = name ? name === metadata.name : Boolean(metadata.name?.startsWith(generateName))
  return written.kind === kind && hasName && (!metadata.namespace || metadata.namespace === (written.metadata.namespace || namespace))
}

export const namespaceObject = (name: string): KubeObject => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })

/** These would change how the API server treats the other objects. */
export const extendsServer = ({ apiVersion }: KubeObject): boolean =>
  /^(admissionregistration|apiregistration|flowcontrol\.apiserver)\.k8s\.io\//.test(apiVersion)
