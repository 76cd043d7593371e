/** Filters and sorts a table. This runs for every batch of changes, so the keys of unchanged rows are cached. */
import { Quantity } from '../../../../../kubernetes/api/meta/quantity.js'
import type { Row } from '../../../protocol/resources.js'
import { matcher } from '../../lib/format.js'

/** Puts web-2 before web-10 in a plain string comparison, which is much faster than Intl.Collator. */
const sortable = (text: string): string => text.toLowerCase().replace(/\d+/g, (digits) => digits.padStart(14, '0'))

const unitSeconds: Readonly<Record<string, number>> = { y: 365 * 86_400, d: 86_400, h: 3_600, m: 60, s: 1 }

/** Reads a duration as kubectl prints it, such as 4d2h. */
function secondsOf(text: string): number | undefined {
  if (!/^(\d+[ydhms])+$/.test(text)) return undefined
  return [...text.matchAll(/(\d+)(\D)/g)].reduce((sum, [, count, unit = '']) => sum + Number(count) * (unitSeconds[unit] ?? 0), 0)
}

/** Parsing is slow, above all when it fails, so it is left to text with a unit. */
function quantityOf(text: string): number | undefined {
  if (/^-?\d+(\.\d+)?$/.test(text)) return Number(text)
  return /^-?\d+(\.\d+)?([numk]|[KMGTPE]i?)$/.test(text) ? Quantity.tryParse(text)?.toNumber() : undefined
}

/** The ways to sort by a cell. A placeholder such as <none> comes first in each. */
interface Order {
  readonly text: string
  readonly quantity: number | undefined
  readonly seconds: number | undefined
}

function orderOf(cell: string): Order {
  if (/^(<\w+>)?$/.test(cell)) return { text: '', quantity: Number.NEGATIVE_INFINITY, seconds: Number.NEGATIVE_INFINITY }
  return { text: sortable(cell), quantity: quantityOf(cell), seconds: secondsOf(cell) }
}

interface Keys {
  readonly row: Row
  readonly text: string
  readonly name: string
  /** The cell last sorted by, and its sortable form. */
  cell: string
  order: Order
}

const cache = new WeakMap<Row, Keys>()

function keysOf(row: Row, cell: string): Keys {
  let keys = cache.get(row)
  if (!keys) {
    const name = sortable(`${row.namespace} ${row.name}`)
    keys = { row, text: `${row.namespace} ${row.cells.join(' ')}`, name, cell, order: orderOf(cell) }
    cache.set(row, keys)
  }
  return keys.cell === cell ? keys : Object.assign(keys, { cell, order: orderOf(cell) })
}

const compare = (a: string | number = 0, b: string | number = 0): number => (a === b ? 0 : a < b ? -1 : 1)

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
  const shown = rows.map((row) => keysOf(row, field && !byAge ? field.text(row) : '')).filter(({ text }) => matches(text))
  // 5m is both a quantity and a duration, so the whole column decides.
  const by = (['quantity', 'seconds'] as const).find((key) => shown.every(({ order }) => order[key] !== undefined)) ?? 'text'
  return shown
    .sort((a, b) => direction * (byAge ? b.row.createdAt - a.row.createdAt : compare(a.order[by], b.order[by])) || compare(a.name, b.name))
    .map(({ row }) => row)
}
