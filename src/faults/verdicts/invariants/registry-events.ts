/**
 * Converts one store watch on `/registry/`, with previous values, into object events of all kinds. The stream is in revision order and has
 * no gaps. The store holds each object's JSON without its resourceVersion, which is the revision.
 */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { StoreEvent, WatchItem } from '../../../store/protocol.js'
import type { Write } from './kubernetes/idempotence.js'
import type { ObjectEvent } from './observed.js'

/** The watch request. Add `startRevision`: with 1 it replays all history, unless that has been compacted. */
export const registryWatch = { key: '/registry/', end: '/registry0', previous: true } as const

const decoder = new TextDecoder()

/** Returns the object events in a watch response, in order. Keys that hold no API object, such as allocations, are skipped. */
export function registryEvents({ events }: WatchItem, timeMs: number): ObjectEvent[] {
  return events.flatMap((event) => {
    const change = registryEvent(event, timeMs)
    return change ? [change] : []
  })
}

/** Returns the writes of API objects among a watch's events, with the versions that they replaced. */
export function registryWrites(events: readonly StoreEvent[]): Write[] {
  return events.flatMap((event) => {
    const { item, previous } = event
    const change = item.key.startsWith(registryWatch.key) && registryEvent(event, 0)
    return change ? { ...change, previous: previous && objectIn(previous.value, previous.modRevision) } : []
  })
}

function registryEvent({ type, item, previous }: StoreEvent, timeMs: number): ObjectEvent | undefined {
  if (type === 'delete') {
    const object = previous && objectIn(previous.value, item.modRevision)
    return object && { type: 'DELETED', object, timeMs }
  }
  const object = objectIn(item.value, item.modRevision)
  return object && { type: item.version === 1 ? 'ADDED' : 'MODIFIED', object, timeMs }
}

function objectIn(value: Uint8Array, revision: number): KubeObject | undefined {
  const text = decoder.decode(value)
  if (!text.startsWith('{')) return undefined
  const object = JSON.parse(text) as Partial<KubeObject>
  if (!object.kind || !object.apiVersion || !object.metadata?.name) return undefined
  return { ...(object as KubeObject), metadata: { ...object.metadata, resourceVersion: String(revision) } }
}
