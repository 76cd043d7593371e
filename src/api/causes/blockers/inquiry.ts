/** What the rules for blockers share: the cluster as the asking user may see it, and the limits of one answer. */
import type { ApiObject } from '../../meta/object.js'
import { parseTime } from '../../meta/time.js'
import type { Event } from '../../types/core-v1.js'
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

export const core = (kind: string): Type => ({ group: '', kind })
export const apps = (kind: string): Type => ({ group: 'apps', kind })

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
