/**
 * Carries the cause of a write from an informer's event, through the work queue, to the request. The event and the object that a reconcile
 * reads are picked up during synchronous calls, in which nothing else can run. From there on the cause travels in the reconcile's own client.
 */

import { semanticallyEqual } from '../api/meta/equality.js'
import type { Cause, ObjectVersion, Trigger, TriggerSource } from '../why/explanation.js'
import { type Client, causeOption } from './client.js'
import { type ApiObject, keyOf, type ResourceType } from './resources.js'

/** A change that an informer is delivering to its handlers. */
export interface Delivery {
  readonly resource: ResourceType
  readonly change: TriggerSource['change']
  readonly object: ApiObject
  readonly old?: ApiObject | undefined
  readonly list: TriggerSource['list']
  /** See InformerOptions. */
  readonly isOutput?: boolean | undefined
  /** A running reconcile asked for this list, to cache more. An object that it adds is not the cause of a later reconcile. */
  readonly isWidening?: boolean | undefined
  /** Replaces the object's resourceVersion, which is stale if a list revealed its deletion. */
  readonly at?: string | undefined
}

/** A trigger in a work queue. When several queue one key, the one with the highest rank is kept. */
export interface RankedTrigger {
  readonly trigger: Trigger
  readonly rank: number
}

/** How well each kind of trigger explains a reconcile's writes. `own` refers to an object with the reconciled key. */
export const ranks = {
  poll: 0,
  /** See InformerOptions.isOutput. */
  output: 1,
  ownLabels: 2,
  /** The watch event for this controller's own write. */
  echo: 3,
  otherLabels: 4,
  ownStatus: 5,
  otherStatus: 6,
  deadline: 7,
  otherSpec: 8,
  otherDeletion: 9,
  /** The reconciled object's creation, deletion or change of spec. */
  request: 10,
} as const

/** One event can queue thousands of keys, so its objects are compared only for the first. */
interface Handling {
  readonly event: Delivery
  isRelabelled?: boolean
}

let handling: Handling | undefined
let reading: { read?: ObjectVersion } | undefined

/** Runs an informer's handlers. */
export function deliver(event: Delivery, handle: () => void): void {
  const outer = handling
  handling = { event }
  try {
    handle()
  } finally {
    handling = outer
  }
}

/** The event that is being delivered, as the trigger of `key`. Undefined outside an informer's handler. */
export function currentTrigger(key: string): RankedTrigger | undefined {
  if (!handling) return undefined
  const { resource, change, object, list, at } = handling.event
  const source: TriggerSource = { ...versionOf(resource, object), change, ...(list && { list }), ...(at && { resourceVersion: at }) }
  return { trigger: { type: list ? 'list' : 'event', source }, rank: rankOf(handling, keyOf(object) === key) }
}

function rankOf(current: Handling, isOwn: boolean): number {
  const { change, object, old, isOutput, isWidening } = current.event
  const { metadata } = object
  const isDeletion = change === 'deleted' || (old && metadata.deletionTimestamp !== old.metadata.deletionTimestamp)
  if (isDeletion) return isOwn ? ranks.request : ranks.otherDeletion
  if (isWidening && !old) return ranks.poll
  if (isOutput) return ranks.output
  current.isRelabelled ??= old !== undefined && isRelabelled(old, object)
  if (current.isRelabelled) return isOwn ? ranks.ownLabels : ranks.otherLabels
  if (!old || metadata.generation !== old.metadata.generation) return isOwn ? ranks.request : ranks.otherSpec
  return isOwn ? ranks.ownStatus : ranks.otherStatus
}

/** Whether only labels or annotations changed. The generation does not show this, because a Deployment's annotations raise it. */
function isRelabelled(old: ApiObject, object: ApiObject): boolean {
  const a = old.metadata
  const b = object.metadata
  if (semanticallyEqual(a.labels, b.labels) && semanticallyEqual(a.annotations, b.annotations)) return false
  return semanticallyEqual({ ...old, metadata: b }, object)
}

/** Of two triggers of equal rank, the first is kept, unless the second is a newer change to the same object. */
export function stronger(first: RankedTrigger | undefined, second: RankedTrigger): RankedTrigger {
  if (!first) return second
  if (first.rank !== second.rank) return first.rank > second.rank ? first : second
  const a = first.trigger.source
  const b = second.trigger.source
  const isSame = a && b && a.kind === b.kind && a.namespace === b.namespace && a.name === b.name
  return isSame && Number(b.resourceVersion) > Number(a.resourceVersion) ? second : first
}

export function versionOf({ group, kind }: Pick<ResourceType, 'group' | 'kind'>, { metadata }: Pick<ApiObject, 'metadata'>): ObjectVersion {
  return { group, kind, namespace: metadata.namespace ?? '', name: metadata.name, resourceVersion: metadata.resourceVersion ?? '' }
}

/** Reports that an object was read from a cache. */
export function noteRead(resource: ResourceType, object: ApiObject): void {
  if (reading) reading.read ??= versionOf(resource, object)
}

/** What a reconcile needs of its work queue. */
export interface TriggerQueue {
  /** The trigger of a key that is being reconciled now. */
  triggerOf(key: string): RankedTrigger | undefined
  /** Reports a write that was made for the key, so that its event is recognized as an echo. */
  wrote(key: string, resourceVersion: string): void
}

/** Calls `reconcile` with a client that tags each write with what queued the key, and with the first cached object read before any await. */
export function startReconcile<T>(client: Client, queue: TriggerQueue, key: string, reconcile: (client: Client) => T): T {
  const cause: Cause & { read?: ObjectVersion } = { trigger: queue.triggerOf(key)?.trigger ?? { type: 'internal' } }
  const onWrite = (result: unknown): void => {
    const version = (result as Partial<ApiObject> | undefined)?.metadata?.resourceVersion
    if (version) queue.wrote(key, version)
  }
  const outer = reading
  reading = cause
  try {
    return reconcile(withCause(client, cause, onWrite))
  } finally {
    reading = outer
  }
}

/** Returns a client whose writes carry `cause`, in addition to the fields that `client` adds. */
export function withCause(client: Client, cause: Cause, onWrite?: (result: unknown) => void): Client {
  const noted = <T>(write: Promise<T>): Promise<T> => {
    // The caller handles a rejection.
    if (onWrite) write.then(onWrite, () => {})
    return write
  }
  const add = <O extends object>(options: O | undefined): O =>
    ({ ...options, [causeOption]: { ...cause, ...(options as { [causeOption]?: Cause } | undefined)?.[causeOption] } }) as O
  return {
    ...client,
    create: (resource, object, options) => noted(client.create(resource, object, add(options))),
    update: (resource, object, options) => noted(client.update(resource, object, add(options))),
    updateStatus: (resource, object, options) => noted(client.updateStatus(resource, object, add(options))),
    patch: (resource, name, type, patch, options) => noted(client.patch(resource, name, type, patch, add(options))),
    apply: (resource, object, options) => noted(client.apply(resource, object, add(options))),
    delete: (resource, name, options) => noted(client.delete(resource, name, add(options))),
    deleteCollection: (resource, options) => client.deleteCollection(resource, add(options)),
    raw: (request, options) => client.raw(request, add(options)),
  }
}

/** Returns `parts` with a client whose writes give `reason`, which must not quote the contents of objects. */
export function because<T extends { readonly client: Client }>(parts: T, reason: string): T {
  return { ...parts, client: withCause(parts.client, { reason }) }
}

/**
 * Returns `parts` with a client whose writes follow from the last change to one of `fields` in `basis`, whatever queued the work. Use it
 * when a deadline that those fields define has passed: unlike the queue's record of a timer, it survives the controller's restart.
 */
export function dueTo<T extends { readonly client: Client }>(parts: T, basis: ObjectVersion, fields: readonly string[], reason: string): T {
  return { ...parts, client: withCause(parts.client, { basis, fields, reason }) }
}
