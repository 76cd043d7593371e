/** Supplies what the pods need and the input lacks, because it may be made elsewhere. */
import { matchesLabels } from '../../../api/meta/labels.js'
import type { KubeObject } from '../../../api/meta/object.js'
import { queryOf } from '../../../api/scheduling/pod-info.js'
import type { PodSpec } from '../../../api/types/core-v1.js'
import { isRecord } from '../../../base/records.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { containersIn, identityOf, isKind, isWorkload, itemsOf, podMetadataOf, podSpecOf, valueAt } from '../objects.js'
import type { Assumptions } from './assumptions.js'
import { storageStandIns } from './storage.js'

export const standInLabel = 'troupe.dev/stand-in'

const builtIn = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

/** A Secret or ConfigMap that a pod cannot start without. */
interface ConfigUse {
  readonly kind: 'Secret' | 'ConfigMap'
  readonly name: string
  readonly keys: readonly string[]
}

/** Returns the stand-ins for `objects`, and changes those that depend on outside controllers. `kept` exist already. */
export function supplyStandIns(objects: readonly KubeObject[], kept: readonly KubeObject[], assumed: Assumptions): KubeObject[] {
  const all = [...kept, ...objects]
  const known = new Map(all.map((object) => [identityOf(object), object]))
  const standIns: KubeObject[] = []
  const need = (wanted: KubeObject): KubeObject => {
    const found = known.get(identityOf(wanted))
    if (found) return found
    wanted.metadata.labels = { [standInLabel]: 'true' }
    known.set(identityOf(wanted), wanted)
    standIns.push(wanted)
    if (wanted.kind === 'PriorityClass') assumed.add('These PriorityClasses are made elsewhere, and preempt nothing', wanted.metadata.name)
    else if (!wanted.metadata.annotations) assumed.add('These are made elsewhere', describeObject(wanted))
    return wanted
  }
  for (const {
    metadata: { namespace },
  } of all)
    if (namespace && !builtIn.includes(namespace)) need({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
  const workloads = all.filter(isWorkload)
  const empty = new Set(objects.filter((object) => isKind(object, 'Secret', 'ConfigMap') && keysOf(object).length === 0))
  for (const workload of workloads) {
    const [spec, { namespace }] = [podSpecOf(workload), workload.metadata]
    for (const object of classesAndAccountOf(spec, namespace)) need(object)
    for (const { kind, name, keys } of configUsesOf(spec)) {
      const source = need({ apiVersion: 'v1', kind, metadata: { namespace, name } })
      if (keys.length === 0 || !(empty.has(source) || standIns.includes(source))) continue
      source['data'] = { ...(source['data'] as object), ...Object.fromEntries(keys.map((key) => [key, ''])) }
      if (empty.has(source)) assumed.add('These are empty, and are filled by another program', describeObject(source))
    }
    dropOutsideNeeds(workload, workloads, assumed)
  }
  for (const object of storageStandIns(all, assumed)) need(object)
  return standIns
}

const keysOf = (object: KubeObject): string[] => ['data', 'stringData', 'binaryData'].flatMap((field) => Object.keys(object[field] ?? {}))

function* classesAndAccountOf(spec: PodSpec, namespace: string | undefined): Generator<KubeObject> {
  const { priorityClassName: priority, runtimeClassName: runtime } = spec
  const account = spec.serviceAccountName || spec.serviceAccount
  if (account && account !== 'default') yield { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name: account } }
  if (runtime) yield { apiVersion: 'node.k8s.io/v1', kind: 'RuntimeClass', metadata: { name: runtime }, handler: 'runc' }
  if (priority && !String(priority).startsWith('system-'))
    yield { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: priority }, value: spec.priority ?? 0 }
}

function configUsesOf(spec: PodSpec): ConfigUse[] {
  const volumes = itemsOf(spec.volumes)
  const holders: unknown[] = [
    ...volumes,
    ...volumes.flatMap(({ projected }) => itemsOf(projected?.sources)),
    ...containersIn(spec).flatMap(({ env, envFrom }) => [...itemsOf(envFrom), ...itemsOf(env).map(({ valueFrom }) => valueFrom)]),
  ]
  return holders.flatMap((holder) =>
    ['secret', 'secretRef', 'secretKeyRef', 'configMap', 'configMapRef', 'configMapKeyRef'].flatMap((field): ConfigUse[] => {
      const reference = valueAt(holder, field)
      if (!isRecord(reference) || reference['optional']) return []
      const name = reference['secretName'] ?? reference['name']
      if (typeof name !== 'string' || name === '' || name === 'kube-root-ca.crt') return []
      const keys = [reference, ...itemsOf(reference['items'] as { key?: unknown }[])]
        .map(({ key }) => key)
        .filter((key) => typeof key === 'string')
      return [{ kind: field.startsWith('secret') ? 'Secret' : 'ConfigMap', name, keys }]
    }),
  )
}

const outsideFields = {
  readinessGates: 'The readiness gates of these workloads open at once',
  schedulingGates: 'The scheduling gates of these workloads are removed at once',
  schedulerName: 'The scheduler of these workloads behaves as the default one',
  resourceClaims: 'Every node has the devices that these workloads claim',
} as const

function dropOutsideNeeds(workload: KubeObject, workloads: readonly KubeObject[], assumed: Assumptions): void {
  const spec = podSpecOf(workload)
  for (const field of Object.keys(outsideFields) as (keyof typeof outsideFields)[]) {
    if (!spec[field]?.length || spec[field] === 'default-scheduler') continue
    assumed.add(outsideFields[field], describeObject(workload))
    delete spec[field]
  }
  for (const { resources } of containersIn(spec)) delete resources?.claims
  delete podMetadataOf(workload).finalizers
  const affinity = spec.affinity?.podAffinity
  const terms = itemsOf(affinity?.requiredDuringSchedulingIgnoredDuringExecution)
  const met = terms.filter(({ labelSelector }) => workloads.some((one) => matchesLabels(queryOf(labelSelector), podMetadataOf(one).labels)))
  if (!affinity || met.length === terms.length) return
  assumed.add('The pods that these workloads need beside them run on every node', describeObject(workload))
  affinity.requiredDuringSchedulingIgnoredDuringExecution = met
}
