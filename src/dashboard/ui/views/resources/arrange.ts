/** Filters and sorts a table. This runs for every batch of changes, so the keys of unchanged rows are cached. */
import type { Row } from '../../../protocol/resources.js'
import { matcher } from '../../lib/format.js'

/** Puts web-2 before web-10 in a plain string comparison, which is much faster than Intl.Collator. */
const sortable = (text: string): string => text.toLowerCase().replace(/\d+/g, (digits) => digits.padStart(14, '0'))

interface Keys {
  readonly row: Row
  readonly text: string
  readonly name: string
  /** The cell last sorted by, and its sortable form. */
  cell: string
  order: string
}

const cache = new WeakMap<Row, Keys>()

function keysOf(row: Row, cell: string): Keys {
  let keys = cache.get(row)
  if (!keys) {
    keys = { row, text: `${row.namespace} ${row.cells.join(' ')}`, name: sortable(`${row.namespace} ${row.name}`), cell: '', order: '' }
    cache.set(row, keys)
  }
  return keys.cell === cell ? keys : Object.assign(keys, { cell, order: sortable(cell) })
}

const compare = (a: string, b: string): number => (a === b ? 0 : a < b ? -1 : 1)

/** `sort` is a column's name, with a leading minus for descending order. */
export function arrange(
  rows: readonly Row[],
  fields: readonly { name: string; text(row: Row): string }[],
  filter: string | undefined,
  sort: string,
): Row[] {
  const matches = matcher(filter)
  const field = fields.find(({ name }) => name === sort.replace(/^-/, ''))
  const byAge = field?.name === 'Age'
  const direction = sort.startsWith('-') ? -1 : 1
  return rows
    .map((row) => keysOf(row, field && !byAge ? field.text(row) : ''))
    .filter(({ text }) => matches(text))
    .sort((a, b) => direction * (byAge ? b.row.createdAt - a.row.createdAt : compare(a.order, b.order)) || compare(a.name, b.name))
    .map(({ row }) => row)
}
