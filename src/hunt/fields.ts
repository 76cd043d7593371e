/** Reduces an object to the fields that two correct runs should agree on. */

import type { KubeObject } from '../api/meta/object.js'
import { matchesGlob } from '../base/glob.js'
import { isRecord } from '../base/records.js'
import { isCustom } from '../checks/custom-resources.js'
import { groupKindOf } from '../checks/invariants/cluster-state.js'
import { withoutGenerated } from '../checks/invariants/kubernetes/generated-values.js'
import { unstablePaths } from '../checks/invariants/kubernetes/same-end-state.js'
import { digestOf } from './digest.js'
import { exceptions, generations } from './exceptions.js'

/** Dotted path to JSON text. */
export interface Fields extends ReadonlyMap<string, string> {
  /** Whether --ignore names the path. */
  isIgnored?(path: string): boolean
}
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
/** Go operators often build these from a map, so their order is compared apart from their items, as the field `orderKey`. */
const namedLists = /\.(ports|env|volumes|volumeMounts)$/
export const orderKey = '<order>'
/** Hashes of a pod template, which is compared itself. */
const templateHashes = ['metadata.labels.pod-template-hash', 'metadata.labels.controller-revision-hash', 'status.*Revision']
/** `unstablePaths` also has these, but an operator can get them wrong. What Kubernetes generates in them is replaced instead. */
const chosenPaths = /^(data\.ca\.crt|spec\.clusterIP|status\.conditions|.*(volumes|volumeMounts)\.\*\.name)$/
const assignedPaths = [...unstablePaths.filter((path) => !chosenPaths.test(path)), ...templateHashes]
/** `unstablePaths` describes what Kubernetes assigns in these APIs. In any other, the same paths are the operator's work. */
const maskedApis = /^(v1$|(apps|autoscaling|batch|policy)\/)/
const maskByKind: Readonly<Record<string, readonly string[]>> = {
  // It depends on the time of day.
  CronJob: ['status'],
  // It fails as soon as a rollout is slow.
  Deployment: ['status.conditions.Progressing'],
}

/** With `exact`, uids, times and whole conditions are kept. That suits comparing versions of an object within one run. */
export function createFieldReader(ignore: readonly string[], { exact = false } = {}): FieldReader {
  const rules = ignore.map((rule) => rule.split(/:(.*)/))
  const cache = new WeakMap<KubeObject, Fields | undefined>()
  function read(object: KubeObject): Fields | undefined {
    const paths = rules.filter(([kind = '']) => matchesGlob(kind, object.kind)).map(([, path = '*']) => path)
    if (paths.includes('*') || isDerived(object)) return undefined
    const isIgnored = (path: string): boolean => paths.some((glob) => matchesGlob(glob, path))
    return Object.assign(flatten(object, [...paths, ...maskOf(object, exact)], exact), { isIgnored })
  }
  return (object) => {
    if (!cache.has(object)) cache.set(object, read(object))
    return cache.get(object)
  }
}

function maskOf({ apiVersion, kind }: KubeObject, exact: boolean): readonly string[] {
  if (!maskedApis.test(apiVersion)) return []
  return exact ? unstablePaths : [...assignedPaths, ...(maskByKind[kind] ?? [])]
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
  if (isCustom(object)) return false
  return (
    isLeaderLock(object) ||
    ignoredKinds.has(groupKindOf(object)) ||
    (object.kind === 'ReplicaSet' && ownerReferences?.[0]?.kind === 'Deployment') ||
    exceptions['scheduled-job'](object) ||
    labels?.['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller' ||
    labels?.['endpointslice.kubernetes.io/managed-by']?.endsWith('.k8s.io') === true
  )
}

function stableValue(value: unknown, path: string): unknown {
  if (path === 'spec.clusterIP' && value !== 'None') return '<address>'
  return typeof value === 'string' ? withoutGenerated(value.replace(/kube-api-access-\w{5}/, 'kube-api-access-*')) : value
}

/** By mask, whether it hides a path. Every version of an object has the same hundreds of paths. */
const knownPaths = new Map<string, Map<string, boolean>>()
const knownPathsMax = 20_000

function maskFor(globs: readonly string[]): (path: string) => boolean {
  const key = JSON.stringify(globs)
  const known = knownPaths.get(key) ?? new Map<string, boolean>()
  knownPaths.set(key, known)
  if (known.size > knownPathsMax) known.clear()
  return (path) => {
    if (!known.has(path)) known.set(path, bookkeeping.test(path) || globs.some((glob) => matchesGlob(glob, path)))
    return known.get(path) === true
  }
}

function flatten(object: KubeObject, ignored: readonly string[], exact: boolean): Fields {
  const fields = new Map<string, string>()
  const isMasked = maskFor(ignored)
  function visit(value: unknown, path: string): void {
    if (value === null || value === undefined || isMasked(path)) return
    // A CRD's schema can have more fields than all other objects together.
    if (path.endsWith('.schema.openAPIV3Schema')) fields.set(path, `"<digest ${digestOf(value)}>"`)
    else if (typeof value === 'object')
      for (const [key, item] of exact ? Object.entries(value) : entriesOf(value, path)) visit(item, path ? `${path}.${key}` : key)
    else if (exact) fields.set(path, JSON.stringify(value))
    else if (path.endsWith('.observedGeneration'))
      fields.set(path, value === object.metadata.generation ? generations.current : generations.outdated)
    else fields.set(path, JSON.stringify(stableValue(value, path)))
  }
  visit(object, '')
  return fields
}

/** Finalizers and conditions have no order, and a condition's reason and message depend on the path that led to it. */
function entriesOf(value: object, path: string): [string, unknown][] {
  if (!Array.isArray(value)) return Object.entries(value)
  if (path === 'metadata.finalizers') return Object.entries(value.toSorted())
  if (namedLists.test(path)) return namedEntries(value)
  const isConditions = path.endsWith('.conditions') && value.every((item) => isRecord(item) && 'type' in item && 'status' in item)
  return isConditions ? value.map(({ type, status }) => [type, status]) : Object.entries(value)
}

function namedEntries(list: readonly unknown[]): [string, unknown][] {
  const named = list.map((item) => {
    const { name, containerPort, port = containerPort } = isRecord(item) ? item : { name: item }
    return { name: String(name ?? port), item }
  })
  const sorted = named.toSorted((a, b) => a.name.localeCompare(b.name))
  const order: [string, unknown][] = list.length > 1 ? [[orderKey, named.map(({ name }) => name).join(', ')]] : []
  return [...Object.entries(sorted.map(({ item }) => item)), ...order]
}
