/** The actors' states at the selected event. Actors that have a field in common share a table, with one column per field. */
import { getOwn, isRecord } from '../../../base/records.js'
import { type StateChange, stateAt } from '../states.js'
import { formatValue, parseValue, shorten } from '../value.js'
import { make } from './dom.js'
import type { Model } from './model.js'

const cellCharsMax = 240
const columnsMax = 24

interface Row {
  readonly name: string
  readonly fields: Readonly<Record<string, unknown>>
  /** The fields before the selected event, if it changed any. */
  readonly before: Readonly<Record<string, unknown>> | undefined
  readonly isSelected: boolean
  readonly isDown: boolean
}

function fieldsOf(json: string | undefined): Readonly<Record<string, unknown>> {
  const value = parseValue(json ?? '{}')
  return isRecord(value) ? value : { state: value }
}

function rowsOf({ run, selected, columns }: Model): Row[] {
  const index = selected < 0 ? run.records.length : selected
  const changed: StateChange | undefined = run.states.byEvent.get(selected)
  return columns.flatMap((a) => {
    const { name = '', events = [] } = run.actors[a] ?? {}
    const state = stateAt(run.states, name, index)
    if (!state) return []
    const life = events.findLast((i) => i <= index && ['started', 'crashed', 'stopped'].includes(run.records[i]?.kind ?? ''))
    const isDown = life !== undefined && run.records[life]?.kind !== 'started'
    const before = state === changed ? fieldsOf(state.before) : undefined
    return [{ name, fields: fieldsOf(state.value), before, isSelected: a === run.actorOf[selected], isDown }]
  })
}

/** Groups the rows by their fields. An actor's first state counts too, so that it keeps its place while it is down. */
function tablesOf(rows: readonly Row[], { run }: Model): { readonly keys: Set<string>; readonly rows: Row[] }[] {
  const tables: { keys: Set<string>; rows: Row[] }[] = []
  for (const row of rows) {
    const keys = Object.keys({ ...fieldsOf(run.states.byActor.get(row.name)?.[0]?.value), ...row.before, ...row.fields })
    if (keys.length === 0) continue
    let table = tables.find((one) => keys.filter((key) => one.keys.has(key)).length * 2 > Math.min(keys.length, one.keys.size))
    if (!table) tables.push((table = { keys: new Set(), rows: [] }))
    for (const key of keys) table.keys.add(key)
    table.rows.push(row)
  }
  return tables
}

function cellOf({ fields, before }: Row, key: string): HTMLElement {
  const textOf = (value: unknown) => (value === undefined ? '–' : formatValue(value))
  const old = textOf(getOwn(before ?? fields, key))
  const now = textOf(getOwn(fields, key))
  const title = now.length > cellCharsMax ? { title: now } : {}
  if (old === now) return make('td', title, shorten(now, cellCharsMax))
  const was = make('span', { class: 'before' }, `${shorten(old, cellCharsMax)} → `)
  return make('td', { ...title, class: 'changed' }, was, make('b', {}, shorten(now, cellCharsMax)))
}

function tableOf(allKeys: readonly string[], rows: readonly Row[]): HTMLElement {
  const keys = allKeys.slice(0, columnsMax)
  const more = allKeys.length > keys.length ? [`… ${allKeys.length - keys.length} more`] : []
  const head = make('tr', {}, ...['', ...keys, ...more].map((key) => make('th', { scope: 'col' }, key)))
  const lines = rows.map((row) =>
    make(
      'tr',
      { class: `${row.isSelected ? 'selected' : ''} ${row.isDown ? 'down' : ''}` },
      make('th', { scope: 'row' }, row.isDown ? `${row.name} (down)` : row.name),
      ...keys.map((key) => cellOf(row, key)),
    ),
  )
  return make('table', {}, make('thead', {}, head), make('tbody', {}, ...lines))
}

export function showStates(model: Model, target: HTMLElement): void {
  target.hidden = model.run.states.byActor.size === 0
  if (target.hidden) return
  target.replaceChildren(
    make('h2', {}, model.selected < 0 ? 'State at the end' : 'State after the selected event'),
    ...tablesOf(rowsOf(model), model).map(({ keys, rows }) => tableOf([...keys], rows)),
  )
}
