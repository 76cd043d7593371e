/**
 * What of a run is shown, and where: which records pass the filters (rows), where a row stands on the vertical axis, which
 * arrows cross a stretch of it. Knows nothing of the page, so that 50,000 events are a matter of arrays.
 */
import { isMessage, type TraceRecord, titleOf } from '../event.js'
import { isHeartbeat, isIncident } from '../focus.js'
import { type RoleChange, raftRoles } from '../raft-roles.js'
import type { Run } from '../run.js'
import { type Span, spansOf } from '../spans.js'
import { topicOf } from '../topic.js'
import { rowHeight } from './layout.js'

export interface Filter {
  /** The actors to show; undefined for all. Does not apply while a request or object is followed. */
  actors: Set<string> | undefined
  /** Whether to show messages whose other end is a hidden actor. */
  showsHiddenPeers: boolean
  foldsHeartbeats: boolean
  /** Message types, and 'life' for what is no message. */
  readonly hiddenTypes: Set<string>
  /** '' for any. */
  method: string
  /** With all that was asked for its sake, and what it was asked for. */
  request: string
  object: string
}

/** 'order': every event has a row of its own. 'time': distances are durations. */
export type Axis = 'order' | 'time'

export interface Model {
  readonly run: Run
  /** The calls, by request. */
  readonly spans: ReadonlyMap<string, Span>
  /** A record of each call, by request. */
  readonly calls: ReadonlyMap<string | undefined, TraceRecord>
  readonly filter: Filter
  /** Raft role changes, by position in Run.actors. */
  readonly roles: readonly (readonly RoleChange[] | undefined)[]
  /** The records whose row stands for a run of heartbeat events, with its length. */
  readonly folds: ReadonlyMap<number, number>
  axis: Axis
  /** Pixels a row, on the axis of order; pixels a millisecond, on that of time. */
  zoom: number
  /** Pixels from the top of all to the top of what is shown. */
  top: number
  selected: number
  /** Records that are shown, in order. */
  readonly rows: Int32Array
  /** Row of each record, -1 when it is not shown. */
  readonly rowOf: Int32Array
  /** To be called when the filter has changed. */
  refilter(): void
  /** Pixels from the top of all. */
  yOf(record: number): number
  height(): number
  /** First row at or below this y. */
  rowAt(y: number): number
  /** Sendings whose arrows touch these rows; both ends are shown. */
  arrows(firstRow: number, lastRow: number): number[]
  /** Position in Run.actors of those that are shown. */
  readonly columns: readonly number[]
  /** What can be searched for in a record. */
  textOf(record: number): string
}

const rowsPerBlock = 256
/** Space above the first and below the last event, in pixels. */
const margin = 14

/** A shorter run of heartbeat events gets no row. */
const foldEventsMin = 4

function defaultFilter({ header }: Run): Filter {
  const hiddenTypes = new Set(header.hiddenTypes ?? ['credit', 'end'])
  return { actors: undefined, showsHiddenPeers: false, foldsHeartbeats: true, hiddenTypes, method: '', request: '', object: '' }
}

function foldHeartbeats(records: readonly TraceRecord[], shown: readonly number[], folds: Map<number, number>): number[] {
  let first = -1
  const rows = shown.filter((i) => {
    if (!isHeartbeat(records[i] as TraceRecord)) first = -1
    else if (first < 0) first = i
    if (first >= 0) folds.set(first, (folds.get(first) ?? 0) + 1)
    return first < 0 || first === i
  })
  return rows.filter((i) => (folds.get(i) ?? foldEventsMin) >= foldEventsMin)
}

/** The Raft role of actor `a` at a record; undefined if the trace does not show one. */
export function roleAt({ roles }: Model, a: number, record: number): RoleChange | undefined {
  const change = roles[a]?.findLast((one) => one.record <= record)
  return change?.role === 'unknown' ? undefined : change
}

export function createModel(run: Run, filter = defaultFilter(run)): Model {
  const { records, partner } = run
  const spans = spansOf(run)
  const wayOf = (request: string | undefined) => (request === undefined ? undefined : (spans.get(request)?.root.request ?? request))
  const texts: (string | undefined)[] = []
  const roles = raftRoles(records)
  const folds = new Map<number, number>()
  const first = records[0]?.at ?? 0
  let rows = new Int32Array(0)
  let rowOf = new Int32Array(records.length)
  let columns: number[] = []
  /** By block of rows: sendings above its start whose receiving is at or below it. */
  let crossing: number[][] = []

  const passes = (record: TraceRecord, about: (objects: readonly string[]) => boolean): boolean => {
    if (filter.hiddenTypes.has(topicOf(record))) return false
    if (!isMessage(record)) return true
    if (filter.method !== '' && record.method !== filter.method) return false
    if (filter.request !== '' && wayOf(record.request) !== wayOf(filter.request)) return false
    return filter.object === '' || about(record.objects ?? [])
  }

  const refilter = (): void => {
    // A whole key means that object; a part of one all that have it.
    const exact = records.some(({ objects }) => objects?.includes(filter.object))
    const about = (objects: readonly string[]) =>
      exact ? objects.includes(filter.object) : objects.some((object) => object.includes(filter.object))
    let shown = [...records.keys()].filter((i) => passes(records[i] as TraceRecord, about))
    const following = filter.request !== '' || filter.object !== ''
    const messages = () => shown.map((i) => records[i] as TraceRecord).filter(isMessage)
    const actors = following ? new Set(messages().map(({ actor }) => actor)) : filter.actors
    const hasLane = (name: string | undefined) => name === undefined || !actors || actors.has(name)
    shown = shown.filter((i) => {
      const record = records[i] as TraceRecord
      return isIncident(record) || (hasLane(record.actor) && (following || filter.showsHiddenPeers || hasLane(record.peer)))
    })
    folds.clear()
    if (filter.foldsHeartbeats && !following) shown = foldHeartbeats(records, shown, folds)
    columns = [...run.actors.keys()].filter((a) => hasLane(run.actors[a]?.name))
    rows = Int32Array.from(shown)
    rowOf = new Int32Array(records.length).fill(-1)
    for (const [row, i] of rows.entries()) rowOf[i] = row
    crossing = []
    for (let row = 0; row < rows.length; row++) {
      const to = receivingRow(row)
      for (let block = Math.floor(row / rowsPerBlock) + 1; block * rowsPerBlock <= to; block++)
        (crossing[block] ??= []).push(rows[row] as number)
    }
  }

  /** Row where the message sent in this row arrives; -1 when it is none, or its arrival is not shown. */
  const receivingRow = (row: number): number => {
    const i = rows[row] as number
    const to = records[i]?.kind === 'sent' && !folds.has(i) ? (partner[i] as number) : -1
    return to < 0 ? -1 : (rowOf[to] as number)
  }

  const yOfRow = (row: number): number => {
    if (model.axis === 'order') return margin + (row + 0.5) * model.zoom
    return margin + ((records[rows[row] as number]?.at ?? first) - first) * model.zoom
  }

  const rowAt = (y: number): number => {
    if (model.axis === 'order') return Math.min(rows.length, Math.max(0, Math.floor((y - margin) / model.zoom)))
    let low = 0
    let high = rows.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (yOfRow(middle) < y) low = middle + 1
      else high = middle
    }
    return low
  }

  const model: Model = {
    run,
    spans,
    filter,
    folds,
    calls: new Map(records.filter(({ type }) => type === 'call').map((record) => [record.request, record])),
    roles: run.actors.map(({ name }) => roles.get(name)),
    axis: 'order',
    zoom: rowHeight,
    top: 0,
    selected: -1,
    get rows() {
      return rows
    },
    get rowOf() {
      return rowOf
    },
    get columns() {
      return columns
    },
    refilter,
    yOf(record) {
      const row = rowOf[record] ?? -1
      if (row >= 0) return yOfRow(row)
      // Where it would be: behind the last shown record before it.
      let low = 0
      let high = rows.length
      while (low < high) {
        const middle = (low + high) >>> 1
        if ((rows[middle] as number) < record) low = middle + 1
        else high = middle
      }
      return model.axis === 'order' ? margin + low * model.zoom : margin + ((records[record]?.at ?? first) - first) * model.zoom
    },
    height: () => (rows.length === 0 ? 0 : yOfRow(rows.length - 1) + margin + (model.axis === 'order' ? model.zoom / 2 : 0)),
    rowAt,
    arrows(firstRow, lastRow) {
      const block = Math.floor(firstRow / rowsPerBlock)
      const found = (crossing[block] ?? []).filter((i) => receivingRow(rowOf[i] as number) >= firstRow)
      for (let row = block * rowsPerBlock; row <= lastRow && row < rows.length; row++)
        if (receivingRow(row) >= firstRow) found.push(rows[row] as number)
      return found
    },
    textOf(record) {
      const known = texts[record]
      if (known !== undefined) return known
      const one = records[record] as TraceRecord
      const text =
        `${one.actor}#${one.incarnation} ${titleOf(one)} ${one.detail ?? ''} ${one.request ?? ''} ${one.objects?.join(' ') ?? ''}`.toLowerCase()
      texts[record] = text
      return text
    },
  }
  refilter()
  return model
}

/**
 * Of each actor the last of its events that happened before record `i`, and the first that happened after it, as
 * positions in the actor's events (-1 and the number of events where there is none). All between is concurrent with it.
 */
export function coneOf({ actors, actorOf, indexOf, known }: Run, i: number): readonly { readonly past: number; readonly future: number }[] {
  const width = actors.length
  const self = actorOf[i] as number
  const index = indexOf[i] as number
  return actors.map(({ events }, a) => {
    const past = (known[i * width + a] as number) - 1
    // Knowledge only grows along an actor's events.
    let low = 0
    let high = events.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((known[(events[middle] as number) * width + self] as number) >= index) high = middle
      else low = middle + 1
    }
    return a === self ? { past: index - 2, future: index } : { past, future: low }
  })
}
