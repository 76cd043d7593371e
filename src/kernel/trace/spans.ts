/**
 * Infers which call was made on behalf of which, to show a request's whole path from the first caller to the store.
 *
 * Messages do not carry this information, and an actor handles many requests at once, so it is a heuristic. A call's parent is one of the
 * requests that its sender was handling at the time. A request that names the same object is preferred. Otherwise it is the request that
 * the sender's last received message belonged to, unless that names other objects. If neither applies, the call is a root. A call made for
 * several requests, such as a shared read, is attributed to one of them.
 */
import type { TraceRecord } from './event.js'
import type { Run } from './run.js'

/** One call. Its four numbers are record indexes, or -1 if the run has no such record. */
export interface Span {
  /** The same as TraceRecord.request. */
  readonly request: string
  /** The call on whose behalf this one was made. */
  readonly parent: Span | undefined
  /** The topmost ancestor, or the span itself if it has no parent. */
  readonly root: Span
  /** The request and the callee, as in `PUT /api/v1/... of apiserver`. */
  readonly name: string
  readonly caller: string
  readonly callee: string
  /** The caller sent the request. */
  readonly sent: number
  /** The callee received it. */
  received: number
  /** The callee sent the response. */
  responded: number
  /** The caller received a result or a failure, or cancelled the call. */
  settled: number
}

/** The requests that one actor is handling. */
interface OpenRequests {
  /** The requests that it has received and not responded to. */
  readonly open: Map<string, TraceRecord>
  /** For each object, the open requests that name it, in order of arrival. */
  readonly about: Map<string, Set<string>>
  /** The request that its last received message belonged to, if any. */
  current: string | undefined
}

/** Returns all calls of a run by request id, in the order sent. */
export function spansOf({ records }: Run): ReadonlyMap<string, Span> {
  const spans = new Map<string, Span>()
  const byActor = new Map<string, OpenRequests>()
  const requestsOf = (actor: string): OpenRequests => {
    const known = byActor.get(actor)
    if (known) return known
    const handling: OpenRequests = { open: new Map(), about: new Map(), current: undefined }
    byActor.set(actor, handling)
    return handling
  }
  for (const [i, record] of records.entries()) {
    const { kind, type, actor, request } = record
    if (kind === 'started' || kind === 'crashed' || kind === 'stopped') byActor.delete(actor)
    if (kind === 'sent') {
      if (request === undefined) continue
      if (type === 'call') spans.set(request, begun(record, i, parentOf(record, requestsOf(actor), spans)))
      const span = spans.get(request)
      if (span && type === 'cancel') span.settled = i
      if (type === 'result' || type === 'failure') {
        complete(request, requestsOf(actor))
        if (span) span.responded = i
      }
    } else if (kind === 'received') receive(record, i, requestsOf(actor), spans)
  }
  return spans
}

function complete(request: string, { open, about }: OpenRequests): void {
  for (const object of open.get(request)?.objects ?? []) {
    const requests = about.get(object)
    requests?.delete(request)
    if (requests?.size === 0) about.delete(object)
  }
  open.delete(request)
}

function receive(record: TraceRecord, i: number, handling: OpenRequests, spans: ReadonlyMap<string, Span>): void {
  const { type, request } = record
  const span = request === undefined ? undefined : spans.get(request)
  if (type === 'call' && request !== undefined) {
    handling.open.set(request, record)
    for (const object of record.objects ?? []) handling.about.set(object, (handling.about.get(object) ?? new Set()).add(request))
    handling.current = request
    if (span) span.received = i
  } else if (type === 'result' || type === 'failure') {
    handling.current = span?.parent?.request
    if (span) span.settled = i
  } else if (type === 'cast' || type === 'item' || type === 'open') handling.current = undefined
}

function begun({ request = '', actor, peer = '', method = '', detail }: TraceRecord, sent: number, parent: Span | undefined): Span {
  const what = method === 'request' && detail ? detail : method
  const span = { request, parent, name: `${what} of ${peer}`, caller: actor, callee: peer, sent, received: -1, responded: -1, settled: -1 }
  return Object.assign(span, { root: parent?.root ?? (span as unknown as Span) })
}

function parentOf(
  { objects = [] }: TraceRecord,
  { open, about, current }: OpenRequests,
  spans: ReadonlyMap<string, Span>,
): Span | undefined {
  const names = (one: TraceRecord | undefined) => one?.objects?.some((object) => objects.includes(object)) ?? false
  const last = current === undefined ? undefined : open.get(current)
  if (current !== undefined && names(last)) return spans.get(current)
  // Prefer the newest request about the same object. The older ones are already waiting for their own calls.
  for (const object of objects) {
    const same = [...(about.get(object) ?? [])].at(-1)
    if (same !== undefined) return spans.get(same)
  }
  const namesOtherObject = objects.length > 0 && (last?.objects?.length ?? 0) > 0
  return last && current !== undefined && !namesOtherObject ? spans.get(current) : undefined
}
