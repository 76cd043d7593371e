/** Chooses the most informative fields of a message for its label, by comparing it with the run's other messages of the same kind. */
import { isRecord } from '../../base/records.js'
import type { TraceRecord } from './event.js'
import { formatValue, parseValue, shorten } from './value.js'

const objectCharsMax = 24
const depthMax = 3

interface Field {
  readonly path: string
  readonly value: unknown
}

/** How one field of one kind of message is used over the whole run. */
interface Usage {
  readonly first: string
  varies: boolean
  /** Whether the field always names the sender or the receiver, which the message's arrow already shows. */
  isAddress: boolean
}

/** Flattens a value into fields. A long nested object is split into its own fields, so that a payload in an envelope can be shown. */
function fieldsOf(value: unknown, path: readonly string[] = []): Field[] {
  const isLeaf = !isRecord(value) || path.length >= depthMax || (path.length > 0 && formatValue(value).length <= objectCharsMax)
  return isLeaf ? [{ path: path.join('.'), value }] : Object.entries(value).flatMap(([key, item]) => fieldsOf(item, [...path, key]))
}

/** Formats a value briefly. A list longer than `charsMax` is replaced by its number of items, and any other long value is truncated. */
export function briefValue(value: unknown, charsMax: number): string {
  const text = formatValue(value)
  if (text.length <= charsMax || !Array.isArray(value)) return shorten(text, charsMax)
  // The recorder may have replaced the end of a long list with a note.
  const last: unknown = value.at(-1)
  return typeof last === 'string' && last.startsWith('…') ? '[…]' : `[${value.length} ${value.length === 1 ? 'item' : 'items'}]`
}

const keyOf = ({ type, method }: TraceRecord, { path }: Field): string => `${type} ${method} ${path}`

export class TellingFields {
  readonly #usages = new Map<string, Usage>()

  constructor(records: readonly TraceRecord[]) {
    for (const record of records)
      if (record.kind === 'sent' && record.value) for (const field of fieldsOf(parseValue(record.value))) this.#add(record, field)
  }

  #add(record: TraceRecord, field: Field): void {
    const key = keyOf(record, field)
    const text = formatValue(field.value)
    const usage = this.#usages.get(key) ?? { first: text, varies: false, isAddress: true }
    usage.varies ||= text !== usage.first
    usage.isAddress &&= field.value === record.actor || field.value === record.peer
    this.#usages.set(key, usage)
  }

  /** Ranks a field for display. A field whose value varies ranks highest, then booleans and lists. An address ranks lowest. */
  #rank(record: TraceRecord, field: Field): number {
    const usage = this.#usages.get(keyOf(record, field))
    if (usage?.isAddress) return -1
    return (usage?.varies ? 2 : 0) + (typeof field.value === 'boolean' || Array.isArray(field.value) ? 1 : 0)
  }

  /** Formats the `count` best fields in the message's own order, and counts the others, as in `term: 2, entries: [3 items] +4`. */
  format(record: TraceRecord, count: number, valueCharsMax: number): string {
    const fields = record.value ? fieldsOf(parseValue(record.value)) : []
    const best = [...fields].sort((a, b) => this.#rank(record, b) - this.#rank(record, a)).slice(0, count)
    const texts = fields
      .filter((field) => best.includes(field))
      .map(({ path, value }) => `${path && `${path}: `}${briefValue(value, valueCharsMax)}`)
    return withRest(texts, fields.length)
  }
}

export const withRest = (shown: readonly string[], total: number): string =>
  `${shown.join(', ')}${total > shown.length ? ` +${total - shown.length}` : ''}`
