/**
 * Indexes a trace for the exports and the viewer: it sorts the records causally, lists the actors, pairs sends with receives, and renumbers
 * the vector clocks.
 *
 * A record's own clock counts all of an actor's events, and jumps with each incarnation. In a Run, entry `a` of an event's clock is the
 * number of actor `a`'s recorded events in its causal past. Event x happened before event y exactly if y's entry for x's actor is at least
 * x's index (Mattern 1988, theorem 2).
 */
import { isOutside, type TraceHeader, type TraceRecord } from './event.js'
import { type States, splitStates } from './states.js'

interface RunActor {
  readonly name: string
  readonly slot: number
  /** The indexes of the actor's records in Run.records, in order. */
  readonly events: readonly number[]
}

export interface Run {
  readonly header: TraceHeader
  /** The events: all records but those of kind 'state'. */
  readonly records: readonly TraceRecord[]
  readonly states: States
  /** Outside clients, then the actors by slot, then any other columns. */
  readonly actors: readonly RunActor[]
  /** For each record, the index of its actor in `actors`. */
  readonly actorOf: Int32Array
  /** For each record, its position among its actor's records, from 1. */
  readonly indexOf: Int32Array
  /** For a send, the index of its first receive. For a receive, that of its send. -1 if the run has none. */
  readonly partner: Int32Array
  /** The renumbered clocks. Entry `a` for record `i` is at [i * actors.length + a]. */
  readonly known: Int32Array
}

/** Builds a Run. The actors' batches of records may be interleaved in any order. */
export function readRun(header: TraceHeader, recorded: readonly TraceRecord[]): Run {
  const { events: records, states } = splitStates(inCausalOrder(recorded))
  const { actors, actorOf, indexOf } = indexActors(records)
  const known = clocksOf(records, actors, actorOf, indexOf)
  const run = { header, records, states, actors, actorOf, indexOf, partner: partnersOf(records), known }
  completeClocks(run)
  return run
}

/**
 * An event knows what the events in its past know. The recorded clocks lack some of that: outside clients have no slot in them, and a
 * restarted actor has lost the clock of its predecessor.
 */
function completeClocks({ records, actors, actorOf, indexOf, partner, known }: Run): void {
  const width = actors.length
  const learn = (i: number, from: number | undefined): void => {
    if (from === undefined || from < 0 || from >= i) return
    for (let a = 0; a < width; a++) known[i * width + a] = Math.max(known[i * width + a] as number, known[from * width + a] as number)
  }
  for (const [i, { kind }] of records.entries()) {
    learn(i, actors[actorOf[i] as number]?.events[(indexOf[i] as number) - 2])
    if (kind !== 'received') continue
    learn(i, partner[i])
    // The send may be missing from the trace.
    if (partner[i] === -1) for (const [a, { events }] of actors.entries()) learn(i, events[(known[i * width + a] as number) - 1])
  }
}

/** Identifies a send within a run. */
const sendKey = (name: string, count: number): string => `${name}:${count}`

function ownCount({ clock, slot, sent }: TraceRecord): number {
  return (slot < 0 ? sent : clock[slot]) ?? 0
}

/**
 * Sorts records by time, but keeps each actor's own order and never puts a receive before its send. This is needed because thread clocks
 * differ by microseconds and batches arrive in any order.
 */
function inCausalOrder(recorded: readonly TraceRecord[]): readonly TraceRecord[] {
  const sends = new Set<string>()
  for (const record of recorded) if (record.kind === 'sent') sends.add(sendKey(record.actor, ownCount(record)))
  const emitted = new Set<string>()
  const awaited = ({ kind, peer = '', sent }: TraceRecord): string | undefined => {
    if (kind !== 'received' || sent === undefined) return undefined
    const key = sendKey(peer, sent)
    return sends.has(key) && !emitted.has(key) ? key : undefined
  }
  let last = Number.NEGATIVE_INFINITY
  const inOrder = recorded.every((record) => {
    const ok = record.at >= last && awaited(record) === undefined
    last = record.at
    if (record.kind === 'sent') emitted.add(sendKey(record.actor, ownCount(record)))
    return ok
  })
  if (inOrder) return recorded
  emitted.clear()
  return mergeByTime(recorded, emitted, awaited)
}

function mergeByTime(
  recorded: readonly TraceRecord[],
  emitted: Set<string>,
  awaited: (record: TraceRecord) => string | undefined,
): readonly TraceRecord[] {
  const queues = new Map<string, { readonly records: TraceRecord[]; next: number }>()
  for (const record of recorded) {
    const queue = queues.get(record.actor)
    if (queue) appendInTime(queue.records, record)
    else queues.set(record.actor, { records: [record], next: 0 })
  }
  const ordered: TraceRecord[] = []
  const waiting = [...queues.values()]
  while (ordered.length < recorded.length) {
    let best: (typeof waiting)[number] | undefined
    let blocked: (typeof waiting)[number] | undefined
    for (const queue of waiting) {
      const head = queue.records[queue.next]
      if (!head) continue
      if (awaited(head) === undefined) best = earlier(best, queue, head)
      else blocked = earlier(blocked, queue, head)
    }
    // Every queue is blocked only in a damaged trace. Fall back to time order.
    const chosen = best ?? blocked
    const record = chosen?.records[chosen.next]
    if (!chosen || !record) break
    chosen.next++
    ordered.push(record)
    if (record.kind === 'sent') emitted.add(sendKey(record.actor, ownCount(record)))
  }
  return ordered
}

/** On threads the host records a fault at once, while the actor's earlier messages may still be waiting in a batch. An outside client's records come in the batches of several API servers. */
function appendInTime(records: TraceRecord[], record: TraceRecord): void {
  records.splice(records.findLastIndex((one) => (one.kind !== 'fault' && !isOutside(one)) || one.at <= record.at) + 1, 0, record)
}

function earlier<Q extends { readonly records: readonly TraceRecord[]; readonly next: number }>(
  best: Q | undefined,
  queue: Q,
  head: TraceRecord,
): Q {
  const other = best?.records[best.next]
  return best && other && other.at <= head.at ? best : queue
}

const isClient = ({ events }: RunActor, records: readonly TraceRecord[]): boolean => isOutside(records[events[0] ?? 0] as TraceRecord)

function indexActors(records: readonly TraceRecord[]): Pick<Run, 'actors' | 'actorOf' | 'indexOf'> {
  const found = new Map<string, { name: string; slot: number; events: number[] }>()
  for (const [i, { actor, slot }] of records.entries()) {
    const known = found.get(actor)
    if (known) known.events.push(i)
    else found.set(actor, { name: actor, slot, events: [i] })
  }
  const rankOf = (actor: RunActor) => (actor.slot >= 0 || isClient(actor, records) ? actor.slot : Number.MAX_SAFE_INTEGER)
  const actors = [...found.values()].sort((a, b) => rankOf(a) - rankOf(b))
  const actorOf = new Int32Array(records.length)
  const indexOf = new Int32Array(records.length)
  for (const [a, { events }] of actors.entries())
    for (const [n, i] of events.entries()) {
      actorOf[i] = a
      indexOf[i] = n + 1
    }
  return { actors, actorOf, indexOf }
}

function partnersOf(records: readonly TraceRecord[]): Int32Array {
  const partner = new Int32Array(records.length).fill(-1)
  const sends = new Map<string, number>()
  for (const [i, record] of records.entries()) if (record.kind === 'sent') sends.set(sendKey(record.actor, ownCount(record)), i)
  for (const [i, { kind, peer = '', sent }] of records.entries()) {
    const from = kind === 'received' && sent !== undefined ? sends.get(sendKey(peer, sent)) : undefined
    if (from === undefined) continue
    partner[i] = from
    if (partner[from] === -1) partner[from] = i
  }
  return partner
}

/** Renumbers the clocks: each entry becomes the index of that actor's last event whose own count is at most the entry. */
function clocksOf(records: readonly TraceRecord[], actors: readonly RunActor[], actorOf: Int32Array, indexOf: Int32Array): Int32Array {
  const width = actors.length
  const known = new Int32Array(records.length * width)
  // An actor's clock counts only messages. A lifecycle event has the count of the message before it.
  const counts = actors.map(({ events }) => {
    const messages = events.filter((i) => records[i]?.kind === 'sent' || records[i]?.kind === 'received')
    return { own: messages.map((i) => ownCount(records[i] as TraceRecord)), index: messages.map((i) => indexOf[i] ?? 0) }
  })
  const previous = new Int32Array(width).fill(-1)
  for (const [i, record] of records.entries()) {
    const self = actorOf[i] ?? 0
    const before = previous[self] ?? -1
    const base = i * width
    if (before >= 0) known.copyWithin(base, before * width, (before + 1) * width)
    const last = before >= 0 ? records[before]?.clock : undefined
    for (const [a, { slot }] of actors.entries()) {
      const entry = record.clock[slot] ?? 0
      if (a === self || entry === 0 || entry === last?.[slot]) continue
      const { own = [], index = [] } = counts[a] ?? {}
      known[base + a] = Math.max(known[base + a] ?? 0, index[lastAtMost(own, entry)] ?? 0)
    }
    known[base + self] = indexOf[i] ?? 0
    previous[self] = i
  }
  return known
}

/** Returns the index of the last of the ascending `values` that is at most `value`, or -1. */
function lastAtMost(values: readonly number[], value: number): number {
  let low = 0
  let high = values.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((values[middle] as number) <= value) low = middle + 1
    else high = middle
  }
  return low - 1
}

/** Returns the clock of record `i`, keyed by actor name and without zeros. */
export function clockOf({ actors, known }: Run, i: number): Record<string, number> {
  const clock: Record<string, number> = {}
  for (const [a, { name }] of actors.entries()) {
    const entry = known[i * actors.length + a] ?? 0
    if (entry > 0) clock[name] = entry
  }
  return clock
}

/** Whether record `i` happened before record `j`. */
export function happenedBefore({ actors, actorOf, indexOf, known }: Run, i: number, j: number): boolean {
  return i !== j && (known[j * actors.length + (actorOf[i] ?? 0)] ?? 0) >= (indexOf[i] ?? 0)
}
