/**
 * Exports a run as Chrome trace event JSON, for ui.perfetto.dev and chrome://tracing. Times are in microseconds.
 *
 * Each actor has a track and two counters: its pending messages and its open calls. Each event is a slice, and each message is a flow
 * arrow. Incarnations and calls are async spans, because an actor's spans overlap. A request forms one stack of spans: the caller's call,
 * the callee's handling, and the calls made on its behalf (spans.ts).
 *
 * The format is Google's "Trace Event Format" (2016). The phases are s/t/f for flows, b/e for async spans, C for counters and M for
 * metadata.
 */
import { type TraceRecord, titleOf } from './event.js'
import { clockOf, type Run } from './run.js'
import { type Span, spansOf } from './spans.js'
import { formatStateChange } from './states.js'

interface ChromeEvent {
  readonly ph: 'M' | 'X' | 's' | 'f' | 'b' | 'e' | 'C' | 'i'
  readonly name: string
  readonly pid: number
  readonly tid: number
  readonly ts: number
  readonly [key: string]: unknown
}

const pid = 1
/** A slice needs a length to anchor a flow. One microsecond is the trace's resolution. */
const sliceMicros = 1

export function formatPerfetto(run: Run): string {
  const events: ChromeEvent[] = [
    { ph: 'M', name: 'process_name', pid, tid: 0, ts: 0, args: { name: run.header.name ?? `seed ${run.header.seed ?? ''}` } },
  ]
  for (const [a, { name }] of run.actors.entries()) {
    events.push({ ph: 'M', name: 'thread_name', pid, tid: a + 1, ts: 0, args: { name } })
    events.push({ ph: 'M', name: 'thread_sort_index', pid, tid: a + 1, ts: 0, args: { sort_index: a } })
  }
  const counters = createCounters(events)
  const spans = createSpans(events, spansOf(run))
  for (const [i, record] of run.records.entries()) {
    const tid = (run.actorOf[i] ?? 0) + 1
    const ts = micros(record)
    events.push({ ph: 'X', name: nameOf(record), cat: record.type ?? record.kind, pid, tid, ts, dur: sliceMicros, args: argsOf(run, i) })
    flow(events, run, i, tid)
    spans.see(record, tid)
    counters.see(run, i, tid)
    if (record.kind === 'violation' || record.kind === 'fault') events.push({ ph: 'i', name: titleOf(record), s: 'g', pid, tid, ts })
  }
  for (const [actor, changes] of run.states.byActor) {
    const tid = run.actors.findIndex(({ name }) => name === actor) + 1
    for (const change of changes) {
      const args = { changed: formatStateChange(change), state: change.value }
      events.push({ ph: 'i', name: 'state', s: 't', pid, tid, ts: micros(change), args })
    }
  }
  spans.close(run.records.at(-1))
  return `{"displayTimeUnit":"ms","traceEvents":[\n${events.map((event) => JSON.stringify(event)).join(',\n')}\n]}\n`
}

function micros({ at }: { readonly at: number }): number {
  return Math.round(at * 1000)
}

function nameOf(record: TraceRecord): string {
  return record.method ? `${record.type} ${record.method}` : (record.type ?? record.kind)
}

function argsOf(run: Run, i: number): Record<string, unknown> {
  const { kind, peer, id, request, objects, detail, value, incarnation } = run.records[i] as TraceRecord
  return { kind, incarnation, peer, id, request, objects: objects?.join(' '), detail, value, clock: clockOf(run, i) }
}

/** Adds one end of a message's flow arrow. Only delivered messages have one. */
function flow(events: ChromeEvent[], run: Run, i: number, tid: number): void {
  const record = run.records[i] as TraceRecord
  const partner = run.partner[i] ?? -1
  if (partner < 0) return
  const id = record.kind === 'sent' ? i : partner
  const common = { name: 'message', cat: 'message', id, pid, tid, ts: micros(record) }
  if (record.kind === 'sent') events.push({ ph: 's', ...common })
  else events.push({ ph: 'f', bp: 'e', ...common })
}

interface OpenSpan {
  readonly name: string
  readonly cat: string
  readonly tid: number
  readonly id: number
}

/** Emits async spans for incarnations, for calls until they settle, and for the handling of calls. */
function createSpans(
  events: ChromeEvent[],
  requests: ReadonlyMap<string, Span>,
): { see(record: TraceRecord, tid: number): void; close(last: TraceRecord | undefined): void } {
  /** Spans with the same id are nested, so they must end innermost first. */
  const stacks = new Map<number, string[]>()
  const open = new Map<string, OpenSpan>()
  const calls = new Map<string, Set<string>>()
  let ids = 0
  const begin = (key: string, name: string, cat: string, tid: number, ts: number, within?: string, args?: object): void => {
    const outer = within === undefined ? undefined : open.get(within)
    const nested = outer !== undefined && stacks.get(outer.id)?.at(-1) === within
    const span = { name, cat, tid, id: nested ? outer.id : ++ids }
    stacks.set(span.id, [...(stacks.get(span.id) ?? []), key])
    open.set(key, span)
    events.push({ ph: 'b', pid, ts, ...span, ...(args ? { args } : {}) })
  }
  const end = (key: string, ts: number): void => {
    const span = open.get(key)
    if (!span) return
    const stack = stacks.get(span.id) ?? []
    // End the spans that are still open inside this one.
    for (let inner = stack.pop(); inner !== undefined; inner = stack.pop()) {
      const one = open.get(inner)
      open.delete(inner)
      if (one) events.push({ ph: 'e', pid, ts, ...one })
      if (inner === key) break
    }
    if (stack.length === 0) stacks.delete(span.id)
  }
  const handling = (request: string): string => `${request} handled`
  return {
    see(record, tid) {
      const { kind, type, actor, incarnation, request } = record
      const ts = micros(record)
      const isResponse = type === 'result' || type === 'failure'
      if (kind === 'started') begin(actor, `${actor}#${incarnation}`, 'incarnation', tid, ts)
      else if (kind === 'crashed' || kind === 'stopped') {
        // The actor's pending calls end with it.
        for (const call of calls.get(actor) ?? []) end(call, ts)
        calls.delete(actor)
        end(actor, ts)
      } else if (request && kind === 'sent' && type === 'call') {
        const span = requests.get(request)
        const within = span?.parent ? handling(span.parent.request) : undefined
        begin(request, span?.name ?? record.method ?? '', 'call', tid, ts, within, { request, for: span?.parent?.request })
        calls.set(actor, (calls.get(actor) ?? new Set()).add(request))
      } else if (request && kind === 'received' && type === 'call')
        begin(handling(request), `${actor} handles it`, 'call', tid, ts, request, { request })
      else if (request && kind === 'sent' && isResponse) end(handling(request), ts)
      else if (request && ((kind === 'received' && isResponse) || (kind === 'sent' && type === 'cancel'))) {
        end(request, ts)
        calls.get(actor)?.delete(request)
      }
    },
    close(last) {
      if (last) for (const key of [...open.keys()].reverse()) end(key, micros(last) + sliceMicros)
    },
  }
}

/** Emits two counters per actor: messages sent to it but not yet handled, and calls received but not yet completed. */
function createCounters(events: ChromeEvent[]): { see(run: Run, i: number, tid: number): void } {
  const waiting = new Map<number, number>()
  const open = new Map<number, number>()
  const count = (counts: Map<number, number>, name: string, tid: number, ts: number, by: number): void => {
    const value = Math.max(0, (counts.get(tid) ?? 0) + by)
    counts.set(tid, value)
    events.push({ ph: 'C', name, pid, tid, ts, args: { count: value } })
  }
  return {
    see(run, i, tid) {
      const record = run.records[i] as TraceRecord
      const { kind, type, actor } = record
      const ts = micros(record)
      const partner = run.partner[i] ?? -1
      if (kind === 'sent' && partner >= 0) {
        const to = run.actorOf[partner] ?? 0
        count(waiting, `${run.actors[to]?.name} mailbox`, to + 1, ts, 1)
      }
      if (kind === 'received' && partner >= 0) count(waiting, `${actor} mailbox`, tid, ts, -1)
      if (type === 'call' && kind === 'received') count(open, `${actor} open calls`, tid, ts, 1)
      if ((type === 'result' || type === 'failure') && kind === 'sent') count(open, `${actor} open calls`, tid, ts, -1)
      if (kind === 'started' && open.has(tid)) count(open, `${actor} open calls`, tid, ts, -(open.get(tid) ?? 0))
    },
  }
}
