/**
 * Tracks an actor's message events. It maintains the vector clock that every envelope carries, and a ring buffer of recent events for crash
 * reports. Vector clocks expose the happened-before relation between actors whose messages take different links (Mattern 1988, Fidge 1988).
 */
import type { Envelope, Trace } from './envelope.js'

/** A send or receive event. `count` is the actor's own vector clock entry after it. */
export interface TraceEvent {
  /** When it happened, in milliseconds on the actor's monotonic clock. */
  readonly at: number
  /** Whether this actor sent or received the message. */
  readonly direction: 'sent' | 'received'
  /** The other actor. */
  readonly peer: string
  /** The kind of message. */
  readonly type: Envelope['type']
  /** The method that the message calls, if any. */
  readonly method?: string
  /** The id in the message's envelope, if it has one. */
  readonly id?: number
  /** The actor's own vector clock entry after the event. */
  readonly count: number
  /** The peer is no actor, such as an HTTPS client. It records nothing itself. */
  readonly isOutside?: true
}

type WithoutTrace<E> = E extends unknown ? Omit<E, 'trace'> : never
export type OutsideMessage = WithoutTrace<Envelope>

/** Lets an actor add its exchanges with peers that are not actors to a recording. */
export interface OutsideTracer {
  isRecording(): boolean
  /** Does nothing unless a recording runs. `exchange` is the same object for a request and its responses. */
  record(direction: TraceEvent['direction'], peer: string, message: OutsideMessage, exchange: object): void
}

export interface StreamRequest {
  readonly method: string
  readonly params: unknown
}

/** A link, or an exchange with an outside peer. */
type TracedSession = object & {
  /** The request of an open stream, which may be older than the recording. `isOwn` says whether this actor opened it. */
  streamRequest?(id: number, isOwn: boolean): StreamRequest | undefined
}

/** Called for each event. `clock` is live, so copy it to keep it. `session` identifies the link. */
export type TraceObserver = (event: TraceEvent, envelope: Envelope, clock: readonly number[], session: TracedSession) => void

export interface Tracer {
  /** Counts a send event and returns the envelope's Trace. Its clock is live, so encode it immediately. */
  send(): Trace
  /** Counts a receive event and merges the sender's clock into the actor's. */
  receive(trace: Trace): void
  record(direction: TraceEvent['direction'], peer: string, envelope: Envelope, session: object): void
  /** Reports every later event to `observer`. Pass undefined to stop. */
  observe(observer: TraceObserver | undefined): void
  readonly outside: OutsideTracer
  clock(): readonly number[]
  /** The last events, oldest first. */
  recent(): TraceEvent[]
}

/** The range of counts reserved for each incarnation. Beyond it, counts would overlap with the successor's. */
const eventsPerIncarnation = 2 ** 32

/** Runs for every message, so it avoids object spread, which is several times slower. */
function eventOf(envelope: Envelope, { at, direction, peer, type, count }: Omit<TraceEvent, 'method' | 'id'>): TraceEvent {
  const method = 'method' in envelope ? envelope.method : undefined
  const id = 'id' in envelope ? envelope.id : undefined
  if (method === undefined) return id === undefined ? { at, direction, peer, type, count } : { at, direction, peer, type, id, count }
  return id === undefined ? { at, direction, peer, type, method, count } : { at, direction, peer, type, method, id, count }
}

export interface TracerLimits {
  /** Events kept for a crash report. Default 512. */
  readonly ringEvents?: number
  /** Entries of the vector clock that messages carry while nothing is recorded. Default: all. */
  readonly unrecordedSlots?: number
}

export function createTracer(slot: number, incarnation: number, monotonic: () => number, limits: TracerLimits = {}): Tracer {
  const { ringEvents = 512, unrecordedSlots = Number.POSITIVE_INFINITY } = limits
  const clock: number[] = []
  for (let i = 0; i <= slot; i++) clock.push(0)
  // Start above any count that the predecessor can have reached, so that this incarnation's events are ordered after its events.
  clock[slot] = (incarnation - 1) * eventsPerIncarnation
  const ring: (TraceEvent | undefined)[] = new Array(ringEvents)
  let next = 0
  let observer: TraceObserver | undefined
  const count = (): number => {
    clock[slot] = (clock[slot] ?? 0) + 1
    return clock[slot]
  }
  return {
    send() {
      count()
      return { clock: observer || clock.length <= unrecordedSlots ? clock : clock.slice(0, unrecordedSlots), slot }
    },
    receive({ clock: theirs }) {
      for (let i = 0; i < theirs.length; i++) {
        const entry = theirs[i] as number
        if (clock[i] === undefined || entry > (clock[i] as number)) clock[i] = entry
      }
      count()
    },
    record(direction, peer, envelope, session) {
      const event = eventOf(envelope, { at: monotonic(), direction, peer, type: envelope.type, count: clock[slot] as number })
      ring[next % ringEvents] = event
      next++
      observer?.(event, envelope, clock, session)
    },
    observe(next) {
      observer = next
    },
    outside: {
      isRecording: () => observer !== undefined,
      record(direction, peer, message, exchange) {
        const method = 'method' in message ? { method: message.method } : {}
        const event = { at: monotonic(), direction, peer, type: message.type, ...method, isOutside: true as const }
        observer?.({ ...event, count: count() }, { ...message, trace: { clock: [] } }, clock, exchange)
      },
    },
    clock: () => clock,
    recent() {
      const events = []
      for (let i = Math.max(0, next - ringEvents); i < next; i++) events.push(ring[i % ringEvents] as TraceEvent)
      return events
    },
  }
}
