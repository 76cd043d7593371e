/**
 * Turns an actor's tracer events into the self-contained events of a trace. These add the vector clock, the send event that matches each
 * receive, and the request that each message belongs to. Responses, items and cancels carry only a link-local id, so the request is
 * remembered here. The kernel knows nothing of Kubernetes, so the caller supplies `describe` (trace/describe.ts) to summarize a message's
 * content.
 */
import type { Address } from './address.js'
import type { Envelope } from './envelope.js'
import type { ExitReason } from './host.js'
import type { TraceEvent, TraceObserver } from './tracer.js'

/** A human-readable summary of a message. */
export interface Description {
  /** Keys of the objects that it refers to, such as 'pods/default/web-1'. */
  readonly objects?: readonly string[]
  /** One line. */
  readonly detail?: string
  /** The content, as JSON text. */
  readonly value?: string
}

/** The call or stream that a response, item, cancel, credit, end or close belongs to. */
export interface RecordedRequest extends Description {
  /**
   * `NAME:COUNT`: the requester and its own clock entry at the time. Unique within a run. For an outside client, the receiver's. Absent for
   * a stream that is older than the recording.
   */
  readonly request?: string
  readonly method: string
  readonly params: unknown
}

/** `role` is that of the recorded actor. */
export type Describe = (envelope: Envelope, origin: RecordedRequest | undefined, role: string) => Description

export interface RecordedEvent extends TraceEvent, Description {
  /** The actor's vector clock after the event. */
  readonly clock: readonly number[]
  /** For 'received' events: the sender's own clock entry at the send. With `peer`, it identifies the send event. */
  readonly sent?: number
  /** See RecordedRequest.request. */
  readonly request?: string
  readonly span?: string
}

/** What a host reports during a recording. `at` is in milliseconds since the recording's epoch. */
export type HostTraceEvent =
  | { readonly type: 'messages'; readonly address: Address; readonly slot: number; readonly events: readonly RecordedEvent[] }
  /** `events` events of this actor were lost because the reader was too slow. */
  | { readonly type: 'dropped'; readonly address: Address; readonly slot: number; readonly at: number; readonly events: number }
  | { readonly type: 'started' | 'ready'; readonly address: Address; readonly slot: number; readonly at: number }
  /** A fault was injected or healed. */
  | { readonly type: 'fault'; readonly address: Address; readonly slot: number; readonly at: number; readonly detail: string }
  | { readonly type: 'ended'; readonly address: Address; readonly slot: number; readonly at: number; readonly reason: ExitReason }

/** Attached to a host to record its events. */
export interface HostObserver {
  readonly describe: Describe
  stage(event: HostTraceEvent): void
}

/** Creates a tracer observer for one recording of an actor. */
export function createRecording({ name: self, role }: Address, describe: Describe, emit: (event: RecordedEvent) => void): TraceObserver {
  // Open requests by session, then by key. Even keys are this actor's requests, and odd keys are the peer's.
  const sessions = new WeakMap<object, Map<number, RecordedRequest>>()
  return (event, envelope, clock, session) => {
    const sent = event.direction === 'received' ? senderCountOf(envelope) : undefined
    let requests = sessions.get(session)
    if (!requests) sessions.set(session, (requests = new Map()))
    const key = keyOf(event.direction, envelope)
    let origin = key === undefined ? undefined : requests.get(key)
    if ('side' in envelope) origin ??= session.streamRequest?.(envelope.id, isOwnRequest(event.direction === 'sent', envelope))
    const description = describe(envelope, origin, role)
    if (key !== undefined && (envelope.type === 'call' || envelope.type === 'open')) {
      const request = event.direction === 'sent' || event.isOutside ? `${self}:${event.count}` : `${event.peer}:${sent ?? 0}`
      origin = { ...description, request, method: envelope.method, params: envelope.params }
      requests.set(key, origin)
    } else if (key !== undefined && endsRequest(event.direction, envelope)) requests.delete(key)
    emit({
      ...event,
      ...(origin && event.method === undefined ? { method: origin.method } : {}),
      ...(origin?.objects ? { objects: origin.objects } : {}),
      ...description,
      ...(origin?.request ? { request: origin.request } : {}),
      ...(sent === undefined ? {} : { sent }),
      ...(envelope.trace.span ? { span: envelope.trace.span } : {}),
      clock: clock.slice(),
    })
  }
}

function senderCountOf({ trace }: Envelope): number | undefined {
  return trace.slot === undefined ? undefined : trace.clock[trace.slot]
}

function keyOf(direction: TraceEvent['direction'], envelope: Envelope): number | undefined {
  if (envelope.type === 'cast') return undefined
  const sent = direction === 'sent'
  return envelope.id * 2 + (isOwnRequest(sent, envelope) ? 0 : 1)
}

function isOwnRequest(sent: boolean, envelope: Exclude<Envelope, { type: 'cast' }>): boolean {
  switch (envelope.type) {
    case 'call':
    case 'open':
    case 'cancel':
      return sent
    case 'result':
    case 'failure':
      return !sent
    case 'item':
    case 'credit':
    case 'end':
    case 'close':
      return sent === (envelope.side === 'opener')
  }
}

/** Whether this is the last message of its request. A callee still responds to a cancelled call. */
function endsRequest(direction: TraceEvent['direction'], { type }: Envelope): boolean {
  return type === 'result' || type === 'failure' || type === 'close' || (type === 'cancel' && direction === 'sent')
}
