/** The Events about one object, in the order in which they happened. */

import { listAll } from '../../../../cluster/threads/handle/list-watch.js'
import type { Event } from '../../../../kubernetes/api/types/core-v1.js'
import { events } from '../../../../kubernetes/client/resources.js'
import type { ObjectEvent } from '../../protocol/resources.js'
import { type Scope, typeOf } from './scope.js'

const eventsMax = 200

export async function objectEvents({ connection, resource, object: { metadata }, options }: Scope): Promise<ObjectEvent[]> {
  // A kubelet does not put the Node's uid in its events.
  const fieldSelector =
    typeOf(resource) === 'nodes' ? `involvedObject.kind=Node,involvedObject.name=${metadata.name}` : `involvedObject.uid=${metadata.uid}`
  const { items } = await listAll(connection, events, { ...options, fieldSelector })
  // The scheduler reports a binding only after its response, so the kubelet can be earlier.
  const firstOnNode = Math.min(...items.filter(({ source }) => source?.host).map(lastSeenAt))
  const timeOf = (event: Event): number => (event.reason === 'Scheduled' ? Math.min(lastSeenAt(event), firstOnNode - 1) : lastSeenAt(event))
  const writeOrder = (event: Event): number => Number(event.metadata.resourceVersion)
  return items
    .sort((a, b) => timeOf(a) - timeOf(b) || writeOrder(a) - writeOrder(b))
    .slice(-eventsMax)
    .map((event) => ({
      at: lastSeenAt(event),
      isWarning: event.type === 'Warning',
      reason: event.reason ?? '',
      message: event.message ?? '',
      count: event.series?.count ?? event.count ?? 1,
    }))
}

/**
 * Most Events have their time only in whole seconds. The name has the first occurrence in hexadecimal nanoseconds, if client-go chose it.
 * An Event without such a time counts as the last of its second.
 */
function lastSeenAt({ series, lastTimestamp, eventTime, metadata }: Event): number {
  const exact = series?.lastObservedTime ?? (lastTimestamp ? undefined : eventTime)
  if (exact) return Date.parse(exact)
  const second = Date.parse(lastTimestamp ?? metadata.creationTimestamp ?? '')
  const nanoseconds = /\.([\da-f]{16})$/.exec(metadata.name)?.[1] ?? '0'
  const named = Number(BigInt(`0x${nanoseconds}`) / 1_000_000n)
  const endOfSecond = second + 999
  return named >= second ? Math.min(named, endOfSecond) : endOfSecond
}
