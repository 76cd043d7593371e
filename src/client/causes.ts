/**
 * Carries the cause of a write from an informer's event, through the work queue, to the request. The event and the object that a reconcile
 * reads are picked up during synchronous calls, in which nothing else can run. From there on the cause travels in the reconcile's own client.
 */
import type { Cause, ObjectVersion, Trigger, TriggerSource } from '../api/causes/explanation.js'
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
  /** Replaces the object's resourceVersion, which is stale if a list revealed its deletion. */
  readonly at?: string | undefined
}

/** A trigger in a work queue. When several queue one key, the one with the highest rank is kept. */
export interface RankedTrigger {
  readonly trigger: Trigger
  readonly rank: number
}

let delivery: Delivery | undefined
let reading: { read?: ObjectVersion } | undefined

/** Runs an informer's handlers. */
export function deliver(event: Delivery, handle: () => void): void {
  const outer = delivery
  delivery = event
  try {
    handle()
  } finally {
    delivery = outer
  }
}

/** The event that is being delivered, as the trigger of `key`. Undefined outside an informer's handler. */
export function currentTrigger(key: string): RankedTrigger | undefined {
  if (!delivery) return undefined
  const { resource, change, object, list, at } = delivery
  const source: TriggerSource = { ...versionOf(resource, object), change, ...(list && { list }), ...(at && { resourceVersion: at }) }
  return { trigger: { type: list ? 'list' : 'event', source }, rank: rankOf(delivery, keyOf(object) === key) }
}

/** A new request to the reconciled object explains its writes best, and an echo of the controller's own write worst. */
function rankOf({ change, object: { metadata }, old, isOutput }: Delivery, isOwn: boolean): number {
  const isDeletion = change === 'deleted' || (old && metadata.deletionTimestamp !== old.metadata.deletionTimestamp)
  if (isDeletion) return isOwn ? 5 : 4
  if (isOutput) return 1
  if (!old || metadata.generation !== old.metadata.generation) return isOwn ? 5 : 3
  return isOwn ? 1 : 2
}

/** Of two triggers of equal rank, the first is kept, unless the second is a newer change to the same object. */
export function stronger(first: RankedTrigger | undefined, second: RankedTrigger | undefined): RankedTrigger | undefined {
  if (!first || !second) return first ?? second
  if (first.rank !== second.rank) return first.rank > second.rank ? first : second
  const [a, b] = [first.trigger.source, second.trigger.source]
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

/** Starts a reconcile with a client whose writes name `trigger`, and the first cached object that it gets before it first waits. */
export function startReconcile<T>(client: Client, trigger: Trigger | undefined, reconcile: (client: Client) => T): T {
  const cause: Cause & { read?: ObjectVersion } = { trigger: trigger ?? { type: 'internal' } }
  const outer = reading
  reading = cause
  try {
    return reconcile(withCause(client, cause))
  } finally {
    reading = outer
  }
}

/** Returns a client whose writes carry `cause`, in addition to the fields that `client` adds. */
export function withCause(client: Client, cause: Cause): Client {
  const add = <O extends object>(options: O | undefined): O =>
    ({ ...options, [causeOption]: { ...cause, ...(options as { [causeOption]?: Cause } | undefined)?.[causeOption] } }) as O
  return {
    ...client,
    create: (resource, object, options) => client.create(resource, object, add(options)),
    update: (resource, object, options) => client.update(resource, object, add(options)),
    updateStatus: (resource, object, options) => client.updateStatus(resource, object, add(options)),
    patch: (resource, name, type, patch, options) => client.patch(resource, name, type, patch, add(options)),
    apply: (resource, object, options) => client.apply(resource, object, add(options)),
    delete: (resource, name, options) => client.delete(resource, name, add(options)),
    deleteCollection: (resource, options) => client.deleteCollection(resource, add(options)),
    raw: (request, options) => client.raw(request, add(options)),
  }
}

/** Returns `parts` with a client whose writes give `reason`, which must not quote the contents of objects. */
export function because<T extends { readonly client: Client }>(parts: T, reason: string): T {
  return { ...parts, client: withCause(parts.client, { reason }) }
}
