/**
 * Filters a trace by actor, message type, method and time, for diagrams. The result is a valid trace, and happened-before still holds among
 * its records once run.ts has renumbered the clocks.
 */
import type { Envelope } from '../kernel/envelope.js'
import { isMessage, type TraceFile, type TraceRecord } from './event.js'

export interface Selection {
  /** A message is kept if both its ends are listed. Violations and faults that belong to no actor are always kept. */
  readonly actors: readonly string[]
  readonly types?: readonly Envelope['type'][]
  readonly methods?: readonly string[]
  /** Drops the messages whose detail matches, together with the other messages of their request. */
  readonly without?: RegExp
  /** Milliseconds on the trace's clock. */
  readonly fromMs?: number
  readonly toMs?: number
  /** Whether to keep lifecycle events. Default: false. */
  readonly lives?: boolean
}

export function selectTrace({ header, records }: TraceFile, selection: Selection): TraceFile {
  const { without } = selection
  const left = new Set(records.flatMap(({ request, detail = '' }) => (request !== undefined && without?.test(detail) ? [request] : [])))
  return { header, records: records.filter((record) => !left.has(record.request ?? '') && isSelected(record, selection)) }
}

function isSelected(record: TraceRecord, { actors, types, methods, without, fromMs, toMs, lives = false }: Selection): boolean {
  const { at, actor, kind, peer = '', type, method = '', detail = '', slot } = record
  if (at < (fromMs ?? 0) || at > (toMs ?? Number.POSITIVE_INFINITY)) return false
  if (!isMessage(record)) {
    if (kind === 'violation' || kind === 'fault') return slot < 0 || actors.includes(actor)
    return (lives || kind === 'state') && actors.includes(actor)
  }
  return (
    actors.includes(actor) &&
    actors.includes(peer) &&
    (!types || (type !== undefined && types.includes(type))) &&
    (!methods || methods.includes(method)) &&
    !without?.test(detail)
  )
}
