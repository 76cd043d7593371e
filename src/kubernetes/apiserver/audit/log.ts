/** The AuditLog port: a line-oriented file that is rotated by size and pruned by age. drivers/audit-log.ts implements it. */
import { exactJson } from '../../api/codec/exact-json.js'
import type { AuditSink } from './backend.js'
import type { AuditLogSettings } from './protocol.js'

export interface AuditLog {
  /** Appends complete lines. Rejects if the write fails. */
  append(text: string): Promise<void>
  close(): Promise<void>
}

/** Rejects with a CodedError 'AuditLogFailed' when the file cannot be written. */
export type OpenAuditLog = (settings: AuditLogSettings) => Promise<AuditLog>

/** A sink that writes one JSON line per event. */
export function logSink(log: AuditLog): AuditSink {
  return (events) => log.append(events.map((event) => `${exactJson(event)}\n`).join(''))
}
