/** The 'state' records of a trace. They are not events: each one is attributed to the event that changed the state. */
import type { TraceRecord } from './event.js'
import { type Change, changesOf, formatChange, parseValue } from './value.js'

export interface StateChange {
  readonly actor: string
  readonly at: number
  /** The index of the first event at which the actor has this state. */
  readonly from: number
  /** Whether the event at `from` made the change. Otherwise something unrecorded did, such as a timer. */
  readonly isCaused: boolean
  /** JSON text. Undefined before the actor's first state. */
  readonly before: string | undefined
  readonly value: string
}

export interface States {
  /** Each actor's states, in order. */
  readonly byActor: ReadonlyMap<string, readonly StateChange[]>
  /** By the index of the event that made the change. */
  readonly byEvent: ReadonlyMap<number, StateChange>
}

/** Separates the states from the events of causally ordered records. */
export function splitStates(records: readonly TraceRecord[]): { readonly events: readonly TraceRecord[]; readonly states: States } {
  const events: TraceRecord[] = []
  const latest = new Map<string, number>()
  const byActor = new Map<string, StateChange[]>()
  const byEvent = new Map<number, StateChange>()
  for (const record of records) {
    const { kind, actor, at, value = 'null' } = record
    if (kind !== 'state') {
      latest.set(actor, events.push(record) - 1)
      continue
    }
    const changes = byActor.get(actor) ?? []
    byActor.set(actor, changes)
    const last = latest.get(actor) ?? -1
    const isCaused = events[last]?.at === at
    const from = isCaused ? triggerOf(events, last) : events.length
    const before = byEvent.get(from)?.actor === actor ? changes.pop()?.before : changes.at(-1)?.value
    const change = { actor, at, from, isCaused, before, value }
    changes.push(change)
    if (isCaused) byEvent.set(from, change)
  }
  return { events, states: { byActor, byEvent } }
}

/** A state is sampled after a handler has sent its messages. The change belongs to the event that ran the handler. */
export function triggerOf(events: readonly TraceRecord[], last: number): number {
  const { actor, at } = events[last] as TraceRecord
  for (let i = last; events[i]?.actor === actor && events[i]?.at === at; i--) if (events[i]?.kind !== 'sent') return i
  return last
}

/** An actor's state just after the event at `index`. */
export function stateAt({ byActor }: States, actor: string, index: number): StateChange | undefined {
  return byActor.get(actor)?.findLast(({ from }) => from <= index)
}

export function changesIn({ before, value }: StateChange): Change[] {
  return changesOf(before === undefined ? undefined : parseValue(before), parseValue(value))
}

/** As in `balance: 0 → 10, by: "nobody" → "ann"`. Empty without a change. */
export function formatStateChange(change: StateChange | undefined): string {
  return change ? changesIn(change).map(formatChange).join(', ') : ''
}

/** Returns a function that lists the state changes to print after an event. Those before the first event come with it. */
export function changesAfter({ byActor }: States): (index: number) => readonly StateChange[] {
  const lists = new Map<number, StateChange[]>()
  for (const change of [...byActor.values()].flat().sort((a, b) => a.at - b.at)) {
    const index = change.isCaused ? change.from : Math.max(0, change.from - 1)
    if (changesIn(change).length > 0) lists.set(index, [...(lists.get(index) ?? []), change])
  }
  return (index) => lists.get(index) ?? []
}
