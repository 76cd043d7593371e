/** What the rules for blockers share: the cluster as the asking user may see it, and the limits of one answer. */

import { conditionIs } from '../../meta/conditions.js'
import { matchesLabels } from '../../meta/labels.js'
import type { ApiObject } from '../../meta/object.js'
import { controllerOf } from '../../meta/owner-references.js'
import { parseTime } from '../../meta/time.js'
import { queryOf } from '../../scheduling/pod-info.js'
import type { ReplicaSet } from '../../types/apps-v1.js'
import type { Event, Pod } from '../../types/core-v1.js'
import type { LabelSelector } from '../../types/meta-v1.js'
import type { Blocker, ObjectName } from '../explanation.js'
import type { ObjectWrites } from '../writes.js'

export type Type = Pick<ObjectName, 'group' | 'kind'>

/** Every read is authorized first, so that not even an object's absence is revealed. */
export interface ClusterView {
  readonly nowMs: number
  get<T extends ApiObject>(object: ObjectName): Promise<T | 'absent' | 'forbidden'>
  /** Undefined if it is forbidden. The namespace '' stands for all. */
  list<T extends ApiObject>(type: Type, namespace: string): Promise<readonly T[] | undefined>
  /** Undefined if it is forbidden. */
  writes(object: ObjectName): Promise<ObjectWrites | undefined>
  types(): readonly (Type & { readonly namespaced: boolean })[]
}

/** A blocker as a rule reports it. It is stuck if it says so, or if one of its own blockers is. */
export interface Finding extends Pick<Blocker, 'object' | 'reason' | 'message'> {
  readonly stuck?: boolean
  readonly blockers?: readonly Finding[]
  /** The field whose last writer is to be named, or 'deletion'. */
  readonly setIn?: string
}

export interface Inquiry extends ClusterView {
  /** What another object waits for. */
  follow(type: Type, object: ApiObject): Promise<Finding[]>
}

export type Rule<T> = (inquiry: Inquiry, object: T, name: ObjectName) => Promise<Finding[]>

/** A wait that shows no error counts as stuck after this long. */
const patienceMs = 30_000
const namesMax = 5

export const core = (kind: string): Type => ({ group: '', kind })
export const apps = (kind: string): Type => ({ group: 'apps', kind })

export const nodeNamed = (name: string): ObjectName => ({ ...core('Node'), namespace: '', name })

export const named = ({ group, kind }: Type, { metadata }: ApiObject): ObjectName => ({
  group,
  kind,
  namespace: metadata.namespace ?? '',
  name: metadata.name,
})

export const isOverdue = ({ nowMs }: ClusterView, since: string | undefined, allowedMs = 0): boolean =>
  nowMs - (parseTime(since ?? '') ?? nowMs) > allowedMs + patienceMs

export async function followAll(inquiry: Inquiry, type: Type, objects: readonly ApiObject[]): Promise<Finding[]> {
  const found: Finding[] = []
  for (const object of objects) found.push(...(await inquiry.follow(type, object)))
  return found
}

export const missing = (object: ObjectName): Finding => ({
  object,
  reason: 'NotFound',
  message: 'does not exist',
  stuck: true,
  setIn: 'deletion',
})

/** What a referenced object waits for, or that it is missing. */
export async function followName(inquiry: Inquiry, name: ObjectName): Promise<Finding[]> {
  const found = await inquiry.get(name)
  return found === 'forbidden' ? [] : found === 'absent' ? [missing(name)] : inquiry.follow(name, found)
}

/** The object's last written Event with a matching reason. */
export async function lastEvent(view: ClusterView, { metadata }: ApiObject, reasons: RegExp): Promise<Event | undefined> {
  const events = (await view.list<Event>(core('Event'), metadata.namespace ?? '')) ?? []
  return events
    .filter(({ involvedObject, reason = '' }) => involvedObject?.uid === metadata.uid && reasons.test(reason))
    .sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
    .at(-1)
}

export const withDetail = (text: string, detail: string | undefined): string => (detail ? `${text}: ${detail}` : text)

/** The first few of `names`. */
export const listed = (names: readonly string[]): string =>
  `${names.slice(0, namesMax).join(', ')}${names.length > namesMax ? ` and ${names.length - namesMax} more` : ''}`

export const unobserved = (object: ObjectName): Finding => ({
  object,
  reason: 'NotObserved',
  message: 'waits for its controller to observe its spec',
})

export const hasEnded = ({ status }: Pod): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed'
export const isReady = ({ status }: Pod): boolean => conditionIs(status?.conditions, 'Ready', 'True')
export const isActive = (pod: Pod): boolean => !hasEnded(pod) && !pod.metadata.deletionTimestamp

export async function owned<T extends ApiObject>(inquiry: Inquiry, type: Type, { metadata }: ApiObject): Promise<T[]> {
  return (await inquiry.list<T>(type, metadata.namespace ?? ''))?.filter((one) => controllerOf(one)?.uid === metadata.uid) ?? []
}

export async function selectedPods(view: ClusterView, namespace: string, selector: LabelSelector | undefined): Promise<Pod[]> {
  const query = queryOf(selector)
  return (await view.list<Pod>(core('Pod'), namespace))?.filter(({ metadata }) => matchesLabels(query, metadata.labels)) ?? []
}

/** The ReplicaSets, StatefulSets and DaemonSets that control the pods. */
export async function controllersOf(view: ClusterView, pods: readonly Pod[]): Promise<[ObjectName, ReplicaSet][]> {
  const found: [ObjectName, ReplicaSet][] = []
  for (const pod of new Map(pods.map((one) => [controllerOf(one)?.uid, one])).values()) {
    const { kind = '', name = '', uid } = controllerOf(pod) ?? {}
    const object = { ...named(apps(kind), pod), name }
    const owner = ['ReplicaSet', 'StatefulSet', 'DaemonSet'].includes(kind) && (await view.get<ReplicaSet>(object))
    if (typeof owner === 'object' && owner.metadata.uid === uid) found.push([object, owner])
  }
  return found
}
