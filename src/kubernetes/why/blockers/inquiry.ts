/** What the rules for blockers share: the cluster as the asking user may see it, and the limits of one answer. */

import { conditionIs } from '../../api/meta/conditions.js'
import { rootCaConfigMap } from '../../api/meta/controller-defaults.js'
import { matchesLabels } from '../../api/meta/labels.js'
import type { ApiObject } from '../../api/meta/object.js'
import { controllerOf } from '../../api/meta/owner-references.js'
import { parseTime } from '../../api/meta/time.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import { queryOf } from '../../api/scheduling/pod-info.js'
import type { ReplicaSet } from '../../api/types/apps-v1.js'
import type { Event, Pod } from '../../api/types/core-v1.js'
import type { LabelSelector } from '../../api/types/meta-v1.js'
import type { Blocker, ObjectName } from '../explanation.js'
import type { LinkView, ResolvedLink, Type } from '../links/link.js'
import { nameOf } from '../links/sites.js'
import { type Work, workOf } from '../work.js'
import type { ObjectWrites } from '../writes.js'

export type { Type }

export interface StoredType extends Type {
  readonly namespaced: boolean
  /** It is a custom resource with a status subresource. */
  readonly hasOperator?: boolean
}

export interface Refusal {
  readonly message: string
  readonly timeMs: number
}

/** Every read is authorized first, so that not even an object's absence is revealed. */
export interface ClusterView extends LinkView {
  readonly nowMs: number
  /** When the last reset ended. It may have undone the writes before it. */
  readonly resetAtMs?: number
  /** Undefined if it is forbidden. */
  writes(object: ObjectName): Promise<ObjectWrites | undefined>
  types(): readonly StoredType[]
  /** Adds to what the answer says that it did not check. */
  skip(why: string): void
  /** Adds to what the answer says that it checked. */
  readonly checked?: (what: string) => void
  /** The actor's last refused write to the object. Absent if the user may not know. */
  readonly refusalOf?: ((actor: string, object: ObjectName) => Refusal | undefined) | undefined
  /** Absent unless the caller will check the awaited components. */
  readonly hitsOn?: ((work: Work, object: ObjectName) => NonNullable<Work['hits']>) | undefined
}

/** A blocker as a rule reports it. It is stuck if it says so, or if one of its own blockers is. */
export interface Finding extends Pick<Blocker, 'object' | 'reason' | 'message' | 'note' | 'field' | 'nearest'> {
  /** The broken link behind it. Its field and nearest candidates are added to the message. */
  readonly cites?: ResolvedLink
  /** The broken link that the message describes. */
  readonly describes?: ResolvedLink
  readonly stuck?: boolean
  readonly blockers?: readonly Finding[]
  /** The field whose last writer is to be named, or 'deletion'. */
  readonly setIn?: string
  /** The components whose turn it is. Name one only if nothing else has to happen first. */
  readonly awaits?: readonly Work[]
  readonly isRoutine?: boolean
}

export interface Inquiry extends ClusterView {
  /** Records what was checked. It does nothing while another object than the one asked about is being followed. */
  readonly checked: (what: string) => void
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

export { nameOf as named } from '../links/sites.js'

export const isOverdue = ({ nowMs }: ClusterView, since: string | undefined, allowedMs = 0): boolean =>
  nowMs - (parseTime(since ?? '') ?? nowMs) > allowedMs + patienceMs

export async function followAll(inquiry: Inquiry, type: Type, objects: readonly ApiObject[]): Promise<Finding[]> {
  const found: Finding[] = []
  for (const object of objects) found.push(...(await inquiry.follow(type, object)))
  return found
}

/** The controllers that put these objects into every namespace. */
const publishers: ReadonlyMap<string, string> = new Map([
  ['ServiceAccount/default', 'serviceaccount-controller'],
  [`ConfigMap/${rootCaConfigMap.name}`, 'root-ca-certificate-publisher-controller'],
])

export function missing(object: ObjectName): Finding {
  const publisher = publishers.get(`${object.kind}/${object.name}`)
  const finding = { object, reason: 'NotFound', message: 'does not exist', setIn: 'deletion' }
  return publisher ? { ...finding, awaits: workOf(publisher, 'Namespace') } : { ...finding, stuck: true }
}

export const ifMissing = async (view: ClusterView, name: ObjectName): Promise<Finding[]> =>
  (await view.get(name)) === 'absent' ? [missing(name)] : []

/** The finding with its blockers, if there are any. */
export const waitingFor = (finding: Finding, blockers: readonly Finding[]): Finding[] =>
  blockers.length > 0 ? [{ ...finding, blockers }] : []

/** The findings and all that they wait for. */
export const flatten = (findings: readonly Finding[]): Finding[] => findings.flatMap((one) => [one, ...flatten(one.blockers ?? [])])

/** Work that never ends. It is reported only for the object in question, if that waits for nothing else and the component is impaired. */
export const routine = (object: ObjectName, message: string, awaits: readonly Work[]): Finding => ({
  object,
  reason: 'Unattended',
  message,
  awaits,
  isRoutine: true,
})

/** What a referenced object waits for, or that it is missing. */
export async function followName(inquiry: Inquiry, name: ObjectName): Promise<Finding[]> {
  const found = await inquiry.get(name)
  return found === 'forbidden' ? [] : found === 'absent' ? [missing(name)] : inquiry.follow(name, found)
}

export const lastSeenMs = ({ series, lastTimestamp, metadata }: Event): number =>
  Date.parse(series?.lastObservedTime ?? lastTimestamp ?? metadata.creationTimestamp ?? '')

/** Some clients leave out the object's uid. Their Event may then be about an earlier object of that name. */
function isAbout(event: Event, { kind, metadata }: ApiObject): boolean {
  const about = event.involvedObject
  if (about?.uid) return about.uid === metadata.uid
  return about?.kind === kind && about?.name === metadata.name && lastSeenMs(event) >= Date.parse(metadata.creationTimestamp ?? '')
}

/** In the order in which they were last written. */
export async function eventsOf(view: ClusterView, target: ApiObject): Promise<Event[]> {
  const events = (await view.list<Event>(core('Event'), target.metadata.namespace ?? '')) ?? []
  return events
    .filter((event) => isAbout(event, target))
    .sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
}

export const lastEvent = async (view: ClusterView, target: ApiObject, reasons: RegExp): Promise<Event | undefined> =>
  (await eventsOf(view, target)).findLast(({ reason = '' }) => reasons.test(reason))

export const withDetail = (text: string, detail: string | undefined): string => (detail ? `${text}: ${detail}` : text)

/** The first few of `names`. */
export const listed = (names: readonly string[]): string =>
  `${names.slice(0, namesMax).join(', ')}${names.length > namesMax ? ` and ${names.length - namesMax} more` : ''}`

export async function unobserved(view: ClusterView, object: ObjectName, awaits: readonly Work[] = []): Promise<Finding> {
  const writtenMs = (await view.writes(object))?.records.at(-1)?.timeMs ?? view.nowMs
  const message = `waits for ${awaits[0]?.component ?? 'its controller'} to observe its spec`
  return { object, reason: 'NotObserved', message, stuck: view.nowMs - writtenMs > patienceMs, awaits }
}

export const isReady = ({ status }: Pod): boolean => conditionIs(status?.conditions, 'Ready', 'True')
export const isActive = (pod: Pod): boolean => !isPodTerminal(pod) && !pod.metadata.deletionTimestamp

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
    const object = { ...nameOf(apps(kind), pod), name }
    const owner = ['ReplicaSet', 'StatefulSet', 'DaemonSet'].includes(kind) && (await view.get<ReplicaSet>(object))
    if (typeof owner === 'object' && owner.metadata.uid === uid) found.push([object, owner])
  }
  return found
}
