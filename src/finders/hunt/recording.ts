/** What a run records about the operator and the workload. Points are derived from the recordings of fault-free runs. */

import { joinBytes } from '../../base/bytes.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { ApiFrame } from '../../kubernetes/apiserver/protocol.js'
import { concerns, type StoredEvent } from './observer.js'
import type { ClientRequest } from './requests.js'

/** A request of the operator. */
export interface Exchange {
  readonly change: number
  readonly request: ClientRequest
  /** Undefined until the response begins. */
  status?: number
  /** For a write that was refused: the API server's message. */
  refusal?: string
}

/** A request of the operator that changed a compared object. */
export interface Write extends Exchange {
  /** NAMESPACE/NAME, also of a create. */
  readonly object: string
  readonly event: StoredEvent
}

/** A call of the operator to its outside service. It has none of the request's headers, query values or body. */
export interface Call {
  readonly change: number
  /** Such as 'CreateQueue' or 'DELETE /buckets/b-17'. */
  readonly label: string
  readonly isWrite: boolean
  /** A write that an earlier reconcile of this change made too, or a read whose label has occurred since the last new write. */
  readonly isRepeat: boolean
  /** The number of the recording's `writes` before it. */
  readonly writesBefore: number
  /** Undefined until the response begins. */
  status?: number
  /** The start of the response's body, if that reports an error. */
  refusal?: string
  /** Set on a write if a read showed its effect before the next write. */
  isReadBack?: boolean
}

export interface Change {
  readonly description: string
  readonly names: readonly string[]
  /** The number of store events before it. */
  readonly offset: number
}

export interface Recording {
  /** In order of arrival, without those for events, leases and discovery. */
  readonly requests: readonly Exchange[]
  readonly writes: readonly Write[]
  readonly calls: readonly Call[]
  readonly changes: readonly Change[]
  readonly events: readonly StoredEvent[]
}

/** The store events from a change up to the next one. Change 0 is the operator's start. */
export function eventsOf({ events, changes }: Recording, change: number): StoredEvent[] {
  return change > changes.length ? [] : events.slice(changes[change - 1]?.offset, changes[change]?.offset)
}

/** The last version of each object that these events leave in existence. */
export function survivorsOf(events: readonly StoredEvent[]): StoredEvent[] {
  return [...new Map(events.map((event) => [event.key, event])).values()].filter(({ type }) => type !== 'DELETED')
}

export const statusOf = ([first]: readonly ApiFrame[]): number => (first && 'head' in first ? first.head.status : 500)

export const textOfResponse = (response: readonly ApiFrame[]): string =>
  new TextDecoder().decode(joinBytes(response.flatMap((frame) => ('bytes' in frame ? [frame.bytes] : []))))

/** The event that a write caused, among those since it was sent. */
export function effectOf(request: ClientRequest, response: readonly ApiFrame[], events: readonly StoredEvent[]): StoredEvent | undefined {
  if (statusOf(response) >= 300) return undefined
  // The uid of a created object is plain text in JSON, protobuf and CBOR responses alike.
  const body = request.name ? '' : textOfResponse(response)
  const isOwn = ({ metadata }: KubeObject): boolean => request.verb !== 'create' || !body || body.includes(metadata.uid ?? '')
  return events.find((event) => concerns(request, event) && isOwn(event.object))
}
