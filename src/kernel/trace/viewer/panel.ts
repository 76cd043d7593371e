/** The side panel: the selected event's details, and the filters. */
import { isMessage, isOutside, type TraceRecord, titleOf } from '../event.js'
import { clockOf } from '../run.js'
import { changesIn } from '../states.js'
import { topicOf } from '../topic.js'
import { formatChange, indentValue, parseValue } from '../value.js'
import { button, element, make } from './dom.js'
import type { Drawn } from './draw.js'
import { type Model, roleAt } from './model.js'
import { showStates } from './state-table.js'

/** The viewer's operations that the panel calls. */
export interface PanelActions {
  readonly root: ShadowRoot
  select(record: number): void
  follow(what: { readonly request?: string; readonly object?: string }): void
  /** Called after the filter has changed. */
  filtered(): void
}

/** Shows the selected event and the actors' states at it, or an overview if none is selected. */
export function showDetails(model: Model, actions: PanelActions): void {
  const details = element(actions.root, 'details')
  const i = model.selected
  const record = model.run.records[i]
  showStates(model, element(actions.root, 'states'))
  if (!record) return details.replaceChildren(...overview(model))
  const partner = model.run.partner[i] ?? -1
  const buttons: HTMLElement[] = []
  if (partner >= 0)
    buttons.push(
      button(record.kind === 'sent' ? 'Go to receiver →' : '← Go to sender', 'Shortcut: left and right arrow keys', () =>
        actions.select(partner),
      ),
    )
  const { request } = record
  if (request)
    buttons.push(button('Follow request', 'Show the original request and every call made for it (r)', () => actions.follow({ request })))
  for (const object of record.objects?.slice(0, 4) ?? [])
    buttons.push(button(`Follow ${object}`, 'Show only events for this object (o)', () => actions.follow({ object })))
  const fate =
    record.kind === 'sent' && partner < 0 ? 'Not handled: it was lost or rejected, or is still in flight where the trace ends.' : ''
  details.replaceChildren(
    make('h2', { class: record.kind }, isMessage(record) ? titleOf(record) : record.kind),
    record.value ? valueBlock(record.value) : make('p', { class: 'detail' }, record.detail ?? ''),
    ...stateChange(model, i),
    make('p', {}, fate),
    make('div', { class: 'actions' }, ...buttons),
    make('dl', {}, ...facts(model, i, record, partner)),
    make('strong', {}, 'Vector clock'),
    clock(model, i, record),
    make('p', {}, 'Select an event to see what happened before it (blue), after it (orange) and concurrently (faded).'),
  )
}

const valueBlock = (json: string): HTMLElement => make('pre', { class: 'value' }, indentValue(parseValue(json), 36))

function stateChange({ run }: Model, i: number): HTMLElement[] {
  const change = run.states.byEvent.get(i)
  if (!change) return []
  return [
    make('strong', {}, `Changed in ${change.actor}`),
    make('pre', { class: 'changes' }, changesIn(change).map(formatChange).join('\n')),
    make('details', {}, make('summary', {}, 'Whole state'), valueBlock(change.value)),
  ]
}

function overview({ run, rows }: Model): HTMLElement[] {
  const { records, actors } = run
  const count = (kind: string) => records.filter((record) => record.kind === kind).length
  const fact = (name: string, value: string) => [make('dt', {}, name), make('dd', {}, value)]
  return [
    make('h2', {}, `${records.length.toLocaleString('en')} events from ${actors.length} actors`),
    make('p', {}, 'Click an event or use the arrow keys. Press ? for keyboard shortcuts.'),
    make(
      'dl',
      {},
      ...fact('Time', `${((records.at(-1)?.at ?? 0) - (records[0]?.at ?? 0)).toFixed(1)} ms`),
      ...fact('Messages', count('received').toLocaleString('en')),
      ...fact('Faults', String(count('fault'))),
      ...fact('Crashes', String(count('crashed'))),
      ...fact('Violations', String(count('violation'))),
      ...fact('Shown', rows.length.toLocaleString('en')),
    ),
  ]
}

function facts(model: Model, i: number, record: TraceRecord, partner: number): HTMLElement[] {
  const { run, spans } = model
  const raft = roleAt(model, run.actorOf[i] ?? -1, i)
  const other = run.records[partner]
  const travel = other && !isOutside(other) && !isOutside(record) ? `${Math.abs(other.at - record.at).toFixed(3)} ms` : undefined
  const rows: readonly (readonly [string, string | undefined])[] = [
    ['Actor', record.slot < 0 ? record.actor : `${record.actor}, incarnation ${record.incarnation}`],
    ['Raft role', raft && `${raft.role}, term ${raft.term}`],
    ['Event', `${run.indexOf[i]} of the actor, ${i + 1} of the run`],
    ['Time', `${record.at.toFixed(3)} ms`],
    [record.kind === 'sent' ? 'To' : 'From', record.peer],
    ['Transit time', travel],
    ['Type', record.type],
    ['Method', record.method],
    ['Id', record.id === undefined ? undefined : String(record.id)],
    ['Request', record.request],
    ['Parent', record.request === undefined ? undefined : spans.get(record.request)?.parent?.name],
    ['Span', record.span],
    ['Objects', record.objects?.join(', ')],
  ]
  return rows.flatMap(([name, value]) => (value === undefined ? [] : [make('dt', {}, name), make('dd', {}, value)]))
}

function clock({ run }: Model, i: number, record: TraceRecord): HTMLElement {
  const entries = Object.entries(clockOf(run, i)).flatMap(([name, entry]) => {
    const own = name === record.actor
    return [make(own ? 'b' : 'span', {}, name), make(own ? 'b' : 'span', {}, String(entry))]
  })
  return make('div', { class: 'clock' }, ...entries)
}

/** Updates the status line and the toolbar's toggles. `compared` names the shown run when there are two. */
export function showStatus(
  root: ShadowRoot,
  { run, rows, columns, axis, filter, folds }: Model,
  drawn: Drawn,
  compared: string | undefined,
): void {
  const number = (value: number) => value.toLocaleString('en')
  const folded = [...folds.values()].reduce((sum, count) => sum + count, 0)
  const parts = [
    `${number(rows.filter((i) => !folds.has(i)).length)} of ${number(run.records.length)} events`,
    `${columns.length} of ${run.actors.length} actors`,
    folded > 0 && `${number(folded)} ${filter.foldsRaft ? 'Raft and ' : ''}heartbeat events folded`,
    axis === 'order' ? 'one row per event' : 'to scale',
    drawn.arrows < drawn.arrowsInSight
      ? `showing ${number(drawn.arrows)} of ${number(drawn.arrowsInSight)} arrows: zoom in to see all`
      : `arrows in view: ${number(drawn.arrows)}`,
    filter.request && `following request ${filter.request} (Esc to stop)`,
    filter.object && `following ${filter.object} (Esc to stop)`,
    compared && `run ${compared} of two`,
  ]
  element(root, 'status').textContent = parts.filter(Boolean).join('  ·  ')
  for (const [id, isOn] of Object.entries({
    everyone: !filter.actors,
    heartbeats: !filter.foldsHeartbeats,
    raft: !filter.foldsRaft,
    axis: axis === 'time',
  }))
    element(root, id).setAttribute('aria-pressed', String(isOn))
}

/** Renders the filter controls for a run. */
export function showFilters(model: Model, actions: PanelActions): void {
  showTypes(model, actions)
  showMethods(model, actions)
  showActors(model, actions)
  element<HTMLInputElement>(actions.root, 'object').value = model.filter.object
  const objects = new Set(model.run.records.flatMap(({ objects }) => objects ?? []))
  element(actions.root, 'objects').replaceChildren(...[...objects].sort().map((object) => make('option', { value: object })))
}

function showTypes({ run, filter }: Model, actions: PanelActions): void {
  const counts = new Map<string, number>()
  for (const record of run.records) counts.set(topicOf(record), (counts.get(topicOf(record)) ?? 0) + 1)
  const chips = [...counts].map(([type, count]) => {
    const chip = button(`${type === 'life' ? 'lifecycle and faults' : type} ${count.toLocaleString('en')}`, `Show or hide ${type}`, () => {
      if (!filter.hiddenTypes.delete(type)) filter.hiddenTypes.add(type)
      chip.setAttribute('aria-pressed', String(!filter.hiddenTypes.has(type)))
      actions.filtered()
    })
    chip.setAttribute('aria-pressed', String(!filter.hiddenTypes.has(type)))
    chip.style.setProperty('--dot', `var(--trace-${type.replace(/\W/g, '')})`)
    return chip
  })
  element(actions.root, 'types').replaceChildren(...chips)
}

function showMethods({ run, filter }: Model, actions: PanelActions): void {
  const methods = new Set(run.records.flatMap(({ method }) => method ?? []))
  const select = element<HTMLSelectElement>(actions.root, 'method')
  select.replaceChildren(
    make('option', { value: '' }, 'any'),
    ...[...methods].sort().map((method) => make('option', { value: method }, method)),
  )
  select.value = filter.method
  bind(select, 'change', () => {
    filter.method = select.value
    actions.filtered()
  })
}

function showActors({ run, filter }: Model, actions: PanelActions): void {
  const boxes: HTMLInputElement[] = []
  const lines = run.actors.map(({ name, events }) => {
    const box = make('input', { type: 'checkbox' })
    box.checked = filter.actors?.has(name) ?? true
    box.addEventListener('change', () => {
      filter.actors ??= new Set(run.actors.map((actor) => actor.name))
      if (box.checked) filter.actors.add(name)
      else filter.actors.delete(name)
      actions.filtered()
    })
    boxes.push(box)
    return make('label', {}, box, name, make('span', {}, events.length.toLocaleString('en')))
  })
  element(actions.root, 'actors').replaceChildren(...lines)
  const all = (shown: boolean) => {
    filter.actors = shown ? undefined : new Set()
    for (const box of boxes) box.checked = shown
    actions.filtered()
  }
  bind(element(actions.root, 'all-actors'), 'click', () => all(true))
  bind(element(actions.root, 'no-actors'), 'click', () => all(false))
  const hiddenPeers = element<HTMLInputElement>(actions.root, 'hidden-peers')
  bind(hiddenPeers, 'change', () => {
    filter.showsHiddenPeers = hiddenPeers.checked
    actions.filtered()
  })
}

const bound = new WeakMap<HTMLElement, Map<string, () => void>>()

/** Like addEventListener, but replaces the previous listener of this type. The filters are rendered again for each run. */
function bind(target: HTMLElement, type: string, run: () => void): void {
  const known = bound.get(target) ?? new Map<string, () => void>()
  bound.set(target, known)
  if (!known.has(type))
    target.addEventListener(type, (event) => {
      if (type === 'click') event.preventDefault()
      known.get(type)?.()
    })
  known.set(type, run)
}
