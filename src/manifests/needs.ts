/** Lists the objects that a workload's pods cannot start without, such as their ServiceAccount or a Secret that they mount. */
import type { KubeObject } from '../api/meta/object.js'
import { isRecord } from '../base/records.js'
import { itemsOf, podSpecOf, podSpecPath, valueAt } from './objects.js'
import type { FieldPath } from './types.js'

export interface Need {
  /** A minimal object with the needed kind and name. It can be created as it is, except for a claim, which lacks its spec. */
  readonly object: KubeObject
  /** The keys that pods read from it, if it is a Secret or a ConfigMap. */
  readonly keys: readonly string[]
  /** Where the workload names it. */
  readonly field: FieldPath
}

/** Returns the keys that a Secret or a ConfigMap has. */
export const keysOf = (object: KubeObject): string[] =>
  ['data', 'stringData', 'binaryData'].flatMap((field) => Object.keys(object[field] ?? {}))

export function needsOf(workload: KubeObject): Need[] {
  return [...admissionNeedsOf(workload), ...referencePathsIn(workload).flatMap((path) => needsAt(workload, path))]
}

/** The objects without which the API server refuses a pod. Every cluster has the `default` account and the `system-` priority classes. */
function admissionNeedsOf(workload: KubeObject): Need[] {
  const { serviceAccountName, serviceAccount, runtimeClassName, priorityClassName, priority } = podSpecOf(workload)
  const needs: Need[] = []
  const add = (field: string, object: KubeObject): void => void needs.push({ object, keys: [], field: [...podSpecPath(workload), field] })
  const account = serviceAccountName || serviceAccount
  if (account && account !== 'default') {
    const metadata = { namespace: workload.metadata.namespace, name: account }
    add('serviceAccountName', { apiVersion: 'v1', kind: 'ServiceAccount', metadata })
  }
  if (runtimeClassName) {
    const metadata = { name: runtimeClassName }
    add('runtimeClassName', { apiVersion: 'node.k8s.io/v1', kind: 'RuntimeClass', metadata, handler: 'runc' })
  }
  if (priorityClassName && !String(priorityClassName).startsWith('system-')) {
    const metadata = { name: priorityClassName }
    add('priorityClassName', { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata, value: priority ?? 0 })
  }
  return needs
}

/** The fields of volumes and environment variables that refer to an object, and the kind of that object. */
const kindsByField = {
  secret: 'Secret',
  secretRef: 'Secret',
  secretKeyRef: 'Secret',
  configMap: 'ConfigMap',
  configMapRef: 'ConfigMap',
  configMapKeyRef: 'ConfigMap',
  persistentVolumeClaim: 'PersistentVolumeClaim',
}

/** A controller publishes this ConfigMap in every namespace. */
const rootCaName = 'kube-root-ca.crt'

/** Returns what the volume or environment variable at `path` refers to, unless the reference is optional. */
function needsAt(workload: KubeObject, path: FieldPath): Need[] {
  return Object.entries(kindsByField).flatMap(([field, kind]): Need[] => {
    const reference = valueAt(workload, ...path, field)
    if (!isRecord(reference) || reference['optional']) return []
    const name = reference['secretName'] ?? reference['claimName'] ?? reference['name']
    if (typeof name !== 'string' || name === '' || name === rootCaName) return []
    // A variable names one key, and a volume can list several.
    const items = itemsOf(reference['items'] as { key?: unknown }[])
    const keys = [reference['key'], ...items.map(({ key }) => key)].filter((key) => typeof key === 'string')
    const object = { apiVersion: 'v1', kind, metadata: { namespace: workload.metadata.namespace, name } }
    return [{ object, keys, field: [...path, field] }]
  })
}

/** Returns the paths of the volumes and environment variables, such as ['spec', 'template', 'spec', 'volumes', 0]. */
function referencePathsIn(workload: KubeObject): FieldPath[] {
  // The paths of the elements of the list at `path`, below each of the parents.
  const elements = (parents: readonly FieldPath[], ...path: FieldPath): FieldPath[] =>
    parents.flatMap((parent) => {
      const list = valueAt(workload, ...parent, ...path)
      return Array.isArray(list) ? list.map((_, i) => [...parent, ...path, i]) : []
    })
  const nameAt = (path: FieldPath): unknown => valueAt(workload, ...path, 'name')
  const spec = [podSpecPath(workload)]
  // A StatefulSet's claim template replaces the volume of the same name.
  const replaced = elements([['spec']], 'volumeClaimTemplates').map((path) => valueAt(workload, ...path, 'metadata', 'name'))
  const containers = [...elements(spec, 'initContainers'), ...elements(spec, 'containers')]
  const mounted = elements(containers, 'volumeMounts').map(nameAt)
  // The scheduler needs every claim, but the kubelet sets up only the volumes that are mounted.
  const isUsed = (path: FieldPath): boolean =>
    mounted.includes(nameAt(path)) || Boolean(valueAt(workload, ...path, 'persistentVolumeClaim'))
  const volumes = elements(spec, 'volumes').filter((path) => isUsed(path) && !replaced.includes(nameAt(path)))
  const variables = elements(containers, 'env').map((path) => [...path, 'valueFrom'])
  return [...volumes, ...elements(volumes, 'projected', 'sources'), ...elements(containers, 'envFrom'), ...variables]
}
