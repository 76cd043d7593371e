/** Reduces an object to the fields that two correct runs should agree on. */

import { digestOf } from '../../base/digest.js'
import { matchesGlob } from '../../base/glob.js'
import { isRecord } from '../../base/records.js'
import { isCustom } from '../../faults/verdicts/custom-resources.js'
import type { FilterName } from '../../faults/verdicts/filters.js'
import { groupKindOf } from '../../faults/verdicts/invariants/cluster-state.js'
import { withoutGenerated } from '../../faults/verdicts/invariants/kubernetes/generated-values.js'
import { unstablePaths } from '../../faults/verdicts/invariants/kubernetes/same-end-state.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { exceptions, generations } from './exceptions.js'
import { scalarsOf } from './scalars.js'

/** Dotted path to JSON text. */
export interface Fields extends ReadonlyMap<string, string> {
  /** Whether --ignore names the path. */
  isIgnored?(path: string): boolean
  /** The real values of the fields with a uid, time, counter or allocated address, which the map replaces or leaves out. */
  readonly literals?: ReadonlyMap<string, string>
  /** The paths that are never compared, and why. */
  readonly omitted?: ReadonlyMap<string, FilterName>
}
export const literalOf = (fields: Fields | undefined, path: string): string | undefined => fields?.literals?.get(path) ?? fields?.get(path)

/** Returns undefined for an object that is not compared. */
export type FieldReader = (object: KubeObject) => Fields | undefined

const ignoredKinds = new Set([
  'Event',
  'events.k8s.io/Event',
  'coordination.k8s.io/Lease',
  'apps/ControllerRevision',
  'networking.k8s.io/IPAddress',
])
const identity = /^(apiVersion|kind|metadata\.(name|namespace))$/
const bookkeeping = /^metadata\.(generateName|uid|creationTimestamp|managedFields|generation|resourceVersion)$/
const counter = /(resourceVersion|\.generation)$/i
/** Whether the field, or one above it, is named like a counter of Kubernetes. */
export const isCounter = (path: string): boolean => /(resourceVersion|\.(observed)?generation)(\.|$)/i.test(path)
/** Whether Kubernetes allocates the field's value, unless the object has one. */
export const isAllocated = (path: string): boolean => /^spec\.(clusterIP|ports\.\d+\.nodePort)$/.test(path)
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
    return flatten(object, paths, exact)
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
  return typeof value === 'string' ? withoutGenerated(value) : value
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
    if (!known.has(path))
      known.set(path, [identity, bookkeeping, counter].some((one) => one.test(path)) || globs.some((glob) => matchesGlob(glob, path)))
    return known.get(path) === true
  }
}

function flatten(object: KubeObject, ignored: readonly string[], exact: boolean): Fields {
  const fields = new Map<string, string>()
  const literals = new Map<string, string>()
  const omitted = new Map<string, FilterName>()
  const isMasked = maskFor([...ignored, ...maskOf(object, exact)])
  const isIgnored = (path: string): boolean => ignored.some((glob) => matchesGlob(glob, path))
  function setAside(value: unknown, path: string): void {
    if (exact || identity.test(path) || isIgnored(path)) return
    if (bookkeeping.test(path) || !(counter.test(path) || isAllocated(path))) {
      omitted.set(path, 'assigned-field')
      return
    }
    for (const one of scalarsOf(value, path)) if (!isIgnored(one.path)) literals.set(one.path, JSON.stringify(one.value))
  }
  function setScalar(value: unknown, path: string): void {
    const generation = value === object.metadata.generation ? generations.current : generations.outdated
    const plain = typeof value === 'string' ? value.replace(/kube-api-access-\w{5}/, 'kube-api-access-*') : value
    const text = path.endsWith('.observedGeneration') ? generation : JSON.stringify(stableValue(plain, path))
    fields.set(path, text)
    if (text !== JSON.stringify(plain) && path !== 'status.observedGeneration') literals.set(path, JSON.stringify(plain))
  }
  function visit(value: unknown, path: string): void {
    if (value === null || value === undefined) return
    if (isMasked(path)) return setAside(value, path)
    if (!exact && isConditions(value, path) && value.length > 0) omitted.set(path, 'condition-text')
    // A CRD's schema can have more fields than all other objects together.
    if (path.endsWith('.schema.openAPIV3Schema')) fields.set(path, `"<digest ${digestOf(value)}>"`)
    else if (typeof value === 'object')
      for (const [key, item] of exact ? Object.entries(value) : entriesOf(value, path)) visit(item, path ? `${path}.${key}` : key)
    else if (exact) fields.set(path, JSON.stringify(value))
    else setScalar(value, path)
  }
  visit(object, '')
  return Object.assign(fields, { isIgnored, literals, omitted })
}

const isConditions = (value: unknown, path: string): value is { type: string; status: unknown }[] =>
  path.endsWith('.conditions') && Array.isArray(value) && value.every((item) => isRecord(item) && 'type' in item && 'status' in item)

/** Finalizers and conditions have no order, and a condition's reason and message depend on the path that led to it. */
function entriesOf(value: object, path: string): [string, unknown][] {
  if (!Array.isArray(value)) return Object.entries(value)
  if (path === 'metadata.finalizers') return Object.entries(value.toSorted())
  if (namedLists.test(path)) return namedEntries(value)
  return isConditions(value, path) ? value.map(({ type, status }) => [type, status]) : Object.entries(value)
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
