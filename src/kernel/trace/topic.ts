/** A record's topic selects its colour and its filter. */
import { isMessage, type TraceRecord } from './event.js'

/** Returns the envelope type of a message, and 'life' for any other record. */
export function topicOf(record: TraceRecord): string {
  return isMessage(record) ? (record.type ?? 'cast') : 'life'
}
