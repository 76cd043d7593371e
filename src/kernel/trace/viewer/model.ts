/**
 * The viewer's model: which records pass the filters and become rows, where each row is on the vertical axis, and which arrows cross a
 * range of rows. It uses plain arrays and no DOM, so that it scales to 50,000 events.
 */
import { isMessage, type TraceRecord } from '../event.js'
import { isHeartbeat, isIncident, isRaft, isUserSystem, opensWithRaftFolded } from '../focus.js'
import { type RoleChange, raftRoles } from '../raft-roles.js'
import type { Run } from '../run.js'
import { type Span, spansOf } from '../spans.js'
import { TellingFields } from '../telling-fields.js'
import { topicOf } from '../topic.js'
import { rowHeight } from './layout.js'

export interface Filter {
  /** The actors to show; undefined for all. Does not apply while a request or object is followed. */
  actors: Set<string> | undefined
  /** Whether to show messages whose other end is a hidden actor. */
  showsHiddenPeers: boolean
  foldsHeartbeats: boolean
  /** Folds all Raft messages, not only the heartbeats. */
  foldsRaft: boolean
  /** Message types, and 'life' for all other records. */
  readonly hiddenTypes: Set<string>
  /** Empty for any method. */
  method: string
  /** Follows a request, with all calls that share its root. */
  request: string
  object: string
}

/** With 'order', every event has its own row. With 'time', distances are proportional to durations. */
export type Axis = 'order' | 'time'

const rowsPerBlock = 256
/** Space above the first and below the last event, in pixels. */
const margin = 14

/** A shorter run of heartbeat events gets no row. */
const foldEventsMin = 4

function defaultFilter(run: Run): Filter {
  const foldsRaft = opensWithRaftFolded(run)
  const hiddenTypes = new Set(run.header.hiddenTypes ?? ['credit', 'end'])
  return { actors: undefined, showsHiddenPeers: false, foldsHeartbeats: true, foldsRaft, hiddenTypes, method: '', request: '', object: '' }
}

function fold({ run, filter, folds }: Model, shown: readonly number[]): number[] {
  const isFolded = (record: TraceRecord) => (filter.foldsHeartbeats && isHeartbeat(record)) || (filter.foldsRaft && isRaft(record))
  let first = -1
  const rows = shown.filter((i) => {
    if (!isFolded(run.records[i] as TraceRecord)) first = -1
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

/** Returns the records and actors that pass the filter, and fills `folds`. */
function applyFilter(model: Model): { readonly shown: readonly number[]; readonly columns: readonly number[] } {
  const { run, spans, filter, folds } = model
  const { records } = run
  const rootOf = (request: string | undefined) => (request === undefined ? undefined : (spans.get(request)?.root.request ?? request))
  // A complete key selects that object. Other text selects every key that contains it.
  const isExact = records.some(({ objects }) => objects?.includes(filter.object))
  const matchesObject = (object: string) => (isExact ? object === filter.object : object.includes(filter.object))
  const passes = (record: TraceRecord): boolean => {
    if (filter.hiddenTypes.has(topicOf(record))) return false
    if (!isMessage(record)) return true
    if (filter.method !== '' && record.method !== filter.method) return false
    if (filter.request !== '' && rootOf(record.request) !== rootOf(filter.request)) return false
    return filter.object === '' || (record.objects ?? []).some(matchesObject)
  }
  const passing = [...records.keys()].filter((i) => passes(records[i] as TraceRecord))
  const following = filter.request !== '' || filter.object !== ''
  const messages = () => passing.map((i) => records[i] as TraceRecord).filter(isMessage)
  const actors = following ? new Set(messages().map(({ actor }) => actor)) : filter.actors
  const hasLane = (name: string | undefined) => name === undefined || !actors || actors.has(name)
  const shown = passing.filter((i) => {
    const record = records[i] as TraceRecord
    return isIncident(record) || (hasLane(record.actor) && (following || filter.showsHiddenPeers || hasLane(record.peer)))
  })
  folds.clear()
  return {
    shown: following ? shown : fold(model, shown),
    columns: [...run.actors.keys()].filter((a) => hasLane(run.actors[a]?.name)),
  }
}

/** Binary search: returns the first index below `length` for which `isBefore` is false, or `length`. */
function partitionPoint(length: number, isBefore: (index: number) => boolean): number {
  let low = 0
  let high = length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBefore(middle)) low = middle + 1
    else high = middle
  }
  return low
}

export class Model {
  readonly run: Run
  /** The calls, by request id. */
  readonly spans: ReadonlyMap<string, Span>
  /** One record of each call, by request id. */
  readonly calls: ReadonlyMap<string | undefined, TraceRecord>
  readonly filter: Filter
  /** Whether the messages have values, which are then drawn on the arrows. */
  readonly hasValues: boolean
  readonly tellingFields: TellingFields
  /** Raft role changes, by position in Run.actors. */
  readonly roles: readonly (readonly RoleChange[] | undefined)[]
  /** The records whose row stands for a run of heartbeat events, with its length. */
  readonly folds = new Map<number, number>()
  axis: Axis = 'order'
  /** Pixels per row on the 'order' axis, and pixels per millisecond on the 'time' axis. */
  zoom = rowHeight
  /** The scroll position, in pixels. */
  top = 0
  selected = -1
  /** The indexes of the visible records, in order. */
  rows: Int32Array = new Int32Array(0)
  /** The row of each record, or -1 if it is filtered out. */
  rowOf: Int32Array = new Int32Array(0)
  /** The visible actors, as indexes into Run.actors. */
  columns: readonly number[] = []
  /** For each block of rows, the receives below it whose send is in or above it. */
  #crossing: number[][] = []

  constructor(run: Run, filter = defaultFilter(run)) {
    const roles = raftRoles(run.records)
    this.run = run
    this.filter = filter
    this.tellingFields = new TellingFields(run.records)
    this.hasValues = run.states.byActor.size > 0 || isUserSystem(run.records)
    this.spans = spansOf(run)
    this.calls = new Map(run.records.filter(({ type }) => type === 'call').map((record) => [record.request, record]))
    this.roles = run.actors.map(({ name }) => roles.get(name))
    this.refilter()
  }

  /** Recomputes the rows. Call it after changing the filter. */
  refilter(): void {
    const { shown, columns } = applyFilter(this)
    this.columns = columns
    this.rows = Int32Array.from(shown)
    this.rowOf = new Int32Array(this.run.records.length).fill(-1)
    for (const [row, i] of shown.entries()) this.rowOf[i] = row
    this.#crossing = []
    for (const [row, i] of shown.entries()) {
      const from = this.#sendingRow(row)
      if (from < 0) continue
      for (let block = Math.floor(from / rowsPerBlock); (block + 1) * rowsPerBlock <= row; block++) (this.#crossing[block] ??= []).push(i)
    }
  }

  /** Returns a record's y, in pixels from the top of the whole diagram. */
  yOf(record: number): number {
    const { records } = this.run
    if (this.axis === 'time') {
      const first = records[0]?.at ?? 0
      return margin + ((records[record]?.at ?? first) - first) * this.zoom
    }
    const row = this.rowOf[record] ?? -1
    if (row >= 0) return margin + (row + 0.5) * this.zoom
    // A hidden record is placed after the last visible record before it.
    return margin + partitionPoint(this.rows.length, (other) => (this.rows[other] as number) < record) * this.zoom
  }

  height(): number {
    const last = this.rows.at(-1)
    return last === undefined ? 0 : this.yOf(last) + margin + (this.axis === 'order' ? this.zoom / 2 : 0)
  }

  /** Returns the first row at or below this y. */
  rowAt(y: number): number {
    if (this.axis === 'order') return Math.min(this.rows.length, Math.max(0, Math.floor((y - margin) / this.zoom)))
    return partitionPoint(this.rows.length, (row) => this.yOf(this.rows[row] as number) < y)
  }

  /** Returns the receives whose arrows touch these rows and have both ends visible. A duplicated message has an arrow for each. */
  arrows(firstRow: number, lastRow: number): number[] {
    const block = Math.floor(lastRow / rowsPerBlock)
    const touches = (row: number) => this.#sendingRow(row) >= 0 && this.#sendingRow(row) <= lastRow
    const found = (this.#crossing[block] ?? []).filter((i) => touches(this.rowOf[i] as number))
    for (let row = firstRow; row < (block + 1) * rowsPerBlock && row < this.rows.length; row++)
      if (touches(row)) found.push(this.rows[row] as number)
    return found
  }

  /** Returns the row in which this row's message was sent, or -1 if there is no such visible row. */
  #sendingRow(row: number): number {
    const i = this.rows[row] as number
    const from = this.run.records[i]?.kind === 'received' ? (this.run.partner[i] as number) : -1
    return from < 0 || this.folds.has(from) ? -1 : (this.rowOf[from] as number)
  }
}

/**
 * Returns the causal cone of record `i`. For each actor, `past` is its last event that happened before the record (or -1), and `future` is
 * its first event that happened after it (or the number of events). Both are positions in the actor's events. The events in between are
 * concurrent with the record.
 */
export function coneOf({ actors, actorOf, indexOf, known }: Run, i: number): readonly { readonly past: number; readonly future: number }[] {
  const width = actors.length
  const self = actorOf[i] as number
  const index = indexOf[i] as number
  return actors.map(({ events }, a) => {
    const past = (known[i * width + a] as number) - 1
    // Binary search works because clock entries never decrease along an actor's events.
    const future = partitionPoint(events.length, (at) => (known[(events[at] as number) * width + self] as number) < index)
    return a === self ? { past: index - 2, future: index } : { past, future }
  })
}
