/** The objects that the pods of a workload cannot start without. */
import type { KubeObject } from '../../api/meta/object.js'
import { isRecord } from '../../base/records.js'
import { itemsOf, podSpecOf, podSpecPath, valueAt } from './objects.js'
import type { FieldPath } from './types.js'

export interface Need {
  /** The least that would meet it, except for a claim, which has no spec. */
  readonly object: KubeObject
  /** Those of a Secret or ConfigMap. */
  readonly keys: readonly string[]
  /** Where the workload names it. */
  readonly field: FieldPath
}

export const keysOf = (object: KubeObject): string[] =>
  ['data', 'stringData', 'binaryData'].flatMap((field) => Object.keys(object[field] ?? {}))

export function needsOf(workload: KubeObject): Need[] {
  const [spec, { namespace }] = [podSpecOf(workload), workload.metadata]
  const needs = referencesOf(workload)
  const add = (field: string, object: KubeObject): void =>
    void needs.unshift({ object, keys: [], field: [...podSpecPath(workload), field] })
  const { priorityClassName: priority, runtimeClassName: runtime } = spec
  const account = spec.serviceAccountName || spec.serviceAccount
  if (priority && !String(priority).startsWith('system-'))
    add('priorityClassName', {
      apiVersion: 'scheduling.k8s.io/v1',
      kind: 'PriorityClass',
      metadata: { name: priority },
      value: spec.priority ?? 0,
    })
  if (runtime) add('runtimeClassName', { apiVersion: 'node.k8s.io/v1', kind: 'RuntimeClass', metadata: { name: runtime }, handler: 'runc' })
  if (account && account !== 'default')
    add('serviceAccountName', { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name: account } })
  return needs
}

const kindsByField = Object.entries({
  ...{ secret: 'Secret', secretRef: 'Secret', secretKeyRef: 'Secret' },
  ...{ configMap: 'ConfigMap', configMapRef: 'ConfigMap', configMapKeyRef: 'ConfigMap' },
  persistentVolumeClaim: 'PersistentVolumeClaim',
})

function referencesOf(workload: KubeObject): Need[] {
  return holdersIn(workload).flatMap((holder) =>
    kindsByField.flatMap(([key, kind]): Need[] => {
      const reference = valueAt(workload, ...holder, key)
      if (!isRecord(reference) || reference['optional']) return []
      const name = reference['secretName'] ?? reference['claimName'] ?? reference['name']
      if (typeof name !== 'string' || name === '' || name === 'kube-root-ca.crt') return []
      const keys = [reference, ...itemsOf(reference['items'] as { key?: unknown }[])].flatMap((one) =>
        typeof one.key === 'string' ? one.key : [],
      )
      return [
        { object: { apiVersion: 'v1', kind, metadata: { namespace: workload.metadata.namespace, name } }, keys, field: [...holder, key] },
      ]
    }),
  )
}

/** The paths of the volumes and variables. A StatefulSet's claim template replaces the volume of the same name. */
function holdersIn(workload: KubeObject): FieldPath[] {
  const elements = (parents: readonly FieldPath[], ...path: FieldPath): FieldPath[] =>
    parents.flatMap((parent) => {
      const list = valueAt(workload, ...parent, ...path)
      return Array.isArray(list) ? list.map((_, i) => [...parent, ...path, i]) : []
    })
  const nameAt = (path: FieldPath): unknown => valueAt(workload, ...path, 'name')
  const spec = [podSpecPath(workload)]
  const replaced = elements([['spec']], 'volumeClaimTemplates').map((path) => valueAt(workload, ...path, 'metadata', 'name'))
  const containers = [...elements(spec, 'initContainers'), ...elements(spec, 'containers')]
  const mounted = elements(containers, 'volumeMounts').map(nameAt)
  // The scheduler needs every claim, but the kubelet sets up only the volumes that are mounted.
  const volumes = elements(spec, 'volumes').filter(
    (path) => !replaced.includes(nameAt(path)) && (mounted.includes(nameAt(path)) || valueAt(workload, ...path, 'persistentVolumeClaim')),
  )
  const variables = elements(containers, 'env').map((path) => [...path, 'valueFrom'])
  return [...volumes, ...elements(volumes, 'projected', 'sources'), ...elements(containers, 'envFrom'), ...variables]
}
