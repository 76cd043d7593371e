/** Reduces an object to the fields that two correct runs should agree on. */
import type { KubeObject } from '../api/meta/object.js'
import { withoutGenerated } from '../chaos/invariants/kubernetes/generated-values.js'
import { defaultMask } from '../chaos/invariants/kubernetes/same-end-state.js'
import { groupKindOf } from '../chaos/invariants/world.js'
import { matchesGlob } from '../kernel/faults.js'
import { isRecord } from './options.js'

/** Dotted path to JSON text. */
export type Fields = ReadonlyMap<string, string>
/** Returns undefined for an object that is not compared. */
export type FieldReader = (object: KubeObject) => Fields | undefined

const ignoredKinds = new Set([
  'Event',
  'events.k8s.io/Event',
  'coordination.k8s.io/Lease',
  'apps/ControllerRevision',
  'networking.k8s.io/IPAddress',
])
const bookkeeping =
  /^(apiVersion|kind|metadata\.(name|namespace|generateName|uid|creationTimestamp|managedFields))$|(resourceVersion|\.generation)$/i
/** Go operators often build these from a map. Its order is random, but so biased that the fault-free runs often agree. */
const unorderedLists = /\.(ports|env|volumes|volumeMounts)$/

/** With `exact`, uids, times and whole conditions are kept. That suits comparing versions of an object within one run. */
export function createFieldReader(ignore: readonly string[], { exact = false } = {}): FieldReader {
  const rules = ignore.map((rule) => rule.split(/:(.*)/))
  const cache = new WeakMap<KubeObject, Fields | undefined>()
  function read(object: KubeObject): Fields | undefined {
    const paths = rules.filter(([kind = '']) => matchesGlob(kind, object.kind)).map(([, path = '*']) => path)
    if (paths.includes('*') || isDerived(object)) return undefined
    // The default mask describes what Kubernetes assigns. In a custom resource, the same paths are the operator's work.
    return flatten(object, object.apiVersion.includes('.') ? paths : [...paths, ...defaultMask.paths], exact)
  }
  return (object) => {
    if (!cache.has(object)) cache.set(object, read(object))
    return cache.get(object)
  }
}

/** Older versions of client-go keep the lock in an annotation of a ConfigMap or Endpoints. */
export function isLeaderLock(object: KubeObject): boolean {
  const { annotations = {}, namespace } = object.metadata
  if (groupKindOf(object) === 'coordination.k8s.io/Lease') return namespace !== 'kube-node-lease'
  return 'control-plane.alpha.kubernetes.io/leader' in annotations
}

/** Heartbeats, rollout history, and what Kubernetes computes from other compared objects. */
function isDerived(object: KubeObject): boolean {
  const { labels, ownerReferences } = object.metadata
  return (
    isLeaderLock(object) ||
    ignoredKinds.has(groupKindOf(object)) ||
    (object.kind === 'ReplicaSet' && ownerReferences?.[0]?.kind === 'Deployment') ||
    labels?.['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller' ||
    labels?.['endpointslice.kubernetes.io/managed-by']?.endsWith('.k8s.io') === true
  )
}

function flatten(object: KubeObject, ignored: readonly string[], exact: boolean): Fields {
  const fields = new Map<string, string>()
  function visit(value: unknown, path: string): void {
    if (value === null || value === undefined || bookkeeping.test(path) || ignored.some((glob) => matchesGlob(glob, path))) return
    if (typeof value === 'object')
      for (const [key, item] of exact ? Object.entries(value) : entriesOf(value, path)) visit(item, path ? `${path}.${key}` : key)
    else if (exact) fields.set(path, JSON.stringify(value))
    else if (path.endsWith('.observedGeneration')) fields.set(path, value === object.metadata.generation ? '"<current>"' : '"<outdated>"')
    else fields.set(path, JSON.stringify(withoutGenerated(value)))
  }
  visit(object, '')
  return fields
}

/** Finalizers and conditions have no order, and a condition's reason and message depend on the path that led to it. */
function entriesOf(value: object, path: string): [string, unknown][] {
  if (!Array.isArray(value)) return Object.entries(value)
  if (path === 'metadata.finalizers') return Object.entries(value.toSorted())
  if (unorderedLists.test(path)) return Object.entries(value.toSorted((a, b) => String(a?.name).localeCompare(String(b?.name))))
  const isConditions = path.endsWith('.conditions') && value.every((item) => isRecord(item) && 'type' in item && 'status' in item)
  return isConditions ? value.map(({ type, status }) => [type, status]) : Object.entries(value)
}
