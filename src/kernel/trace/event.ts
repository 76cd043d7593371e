/**
 * The trace format. A record is one event in one incarnation of an actor, with its vector clock. recorder.ts creates records, and file.ts
 * reads and writes them.
 */
import type { Envelope } from '../envelope.js'
import { inlineValue, shorten } from './value.js'

/** The role of the actors of a user's system. Only their messages are recorded with values. */
export const userRole = 'user actor'
export const detailCharsMax = 200

export const traceKinds = ['sent', 'received', 'started', 'ready', 'crashed', 'stopped', 'note', 'violation', 'fault', 'state'] as const

/**
 * - crashed: the incarnation ended without being asked to stop.
 * - stopped: it ended after being asked to stop.
 * - note: information about the recording itself.
 * - violation: a checker or the scenario found a violation.
 * - fault: a fault was injected into the actor.
 * - state: the actor's previous record changed its exposed state to `value`.
 */
export type TraceKind = (typeof traceKinds)[number]

export interface TraceRecord {
  /** Milliseconds since the header's epochMs, to the microsecond. */
  readonly at: number
  /** The actor at which it happened. */
  readonly actor: string
  /** Which start of that actor it belongs to. */
  readonly incarnation: number
  /** The actor's index in vector clocks, or -1 if the record belongs to no actor, such as that of an outside client. */
  readonly slot: number
  /** What happened. */
  readonly kind: TraceKind
  /** The vector clock after the event, indexed by slot. An incarnation's own entries are higher than those of its predecessor. */
  readonly clock: readonly number[]
  /** For 'sent' and 'received', the other actor. */
  readonly peer?: string
  /** For a message, its kind. */
  readonly type?: Envelope['type']
  /** The method. For a response or a stream item, that of its request. */
  readonly method?: string
  /** The envelope's id: the sender's counter on its link. */
  readonly id?: number
  /** For 'received', the sender's own clock entry at the send. Together with `peer`, it identifies the send. An outside client has no clock entry, so its sends are numbered here. */
  readonly sent?: number
  /** The call or stream that the message belongs to, as the caller's NAME:COUNT, or the API server's for an outside client. */
  readonly request?: string
  /** The W3C trace-context span, if there is one. */
  readonly span?: string
  /** The keys of the objects that the message refers to, such as 'pods/default/web-1'. */
  readonly objects?: readonly string[]
  /** A one-line summary. */
  readonly detail?: string
  /** JSON text: the message's value, or for 'state' the actor's whole exposed state. */
  readonly value?: string
}

/** How the viewer presents a trace. */
export interface TracePresentation {
  /** The heading of the viewer's page. */
  readonly title?: string
  /** A question for the reader, shown under the title. */
  readonly question?: string
  /** The actors shown at first. Default: those involved in the first fault or violation. */
  readonly actors?: readonly string[]
  /** The message types hidden at first. */
  readonly hiddenTypes?: readonly string[]
}

/** The first line of a trace file. */
export interface TraceHeader extends TracePresentation {
  /** The version of the file format. */
  readonly troupeTrace: 1
  /** The version of Troupe that produced it. Version 0.1.0 left it out. */
  readonly troupeVersion?: string
  /** Whether a simulation or a live cluster was recorded. */
  readonly source: 'simulation' | 'cluster'
  /** The origin of `at`, in milliseconds since 1970. */
  readonly epochMs: number
  /** Set for a simulation. */
  readonly seed?: string
  /** The name of a live cluster. */
  readonly name?: string
}

export interface TraceFile {
  /** Describes the recording. */
  readonly header: TraceHeader
  /** The recorded events. */
  readonly records: readonly TraceRecord[]
}

/** Describes where a trace was recorded. */
export function originOf({ source, seed, name }: TraceHeader): string {
  if (source === 'simulation') return `Simulated run, seed ${seed ?? ''}`
  return name === undefined ? 'Run on threads' : `Cluster ${name}`
}

export function isMessage({ kind }: TraceRecord): boolean {
  return kind === 'sent' || kind === 'received'
}

/** Whether the record is a message of a client that is not an actor, such as kubectl. */
export function isOutside(record: TraceRecord): boolean {
  return record.slot < 0 && isMessage(record)
}

/** A record's content on one line. */
export function summaryOf({ detail, value }: TraceRecord): string {
  return detail ?? (value ? shorten(inlineValue(value), detailCharsMax) : '')
}

/** The title, with a message's content in parentheses. */
export function lineOf(record: TraceRecord): string {
  const summary = isMessage(record) ? summaryOf(record) : ''
  return `${titleOf(record)}${summary && ` (${summary})`}`
}

/** Returns a short title, such as `sent result request to kubelet-node-1`. */
export function titleOf(record: TraceRecord): string {
  const { kind, type, method, peer } = record
  if (!isMessage(record)) return [kind, summaryOf(record)].filter(Boolean).join(': ')
  return `${kind} ${type ?? ''}${method ? ` ${method}` : ''} ${kind === 'sent' ? 'to' : 'from'} ${peer ?? ''}`
}
