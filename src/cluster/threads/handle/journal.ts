/** The recent log records and supervision events of a cluster, for `troupe logs` and `troupe events`. */

import { matchesGlob } from '../../../base/glob.js'
import type { LogRecord } from '../../../base/log.js'
import type { HostEvent } from '../../../kernel/host-diagnostics.js'
import type { SupervisionEvent } from '../../../kernel/supervision/supervisor.js'
import { exactJson } from '../../../kubernetes/api/codec/exact-json.js'
import { Crashes } from './crashes.js'
import { createEventStream } from './event-stream.js'

export interface JournalEntry extends LogRecord {
  /** Whether it is a line of an actor's log or a supervision event. */
  readonly kind: 'log' | 'event'
  /** The type of an event, such as 'ended' or 'restarting'. 'dropped' marks a gap, when a follower has read too slowly. */
  readonly type?: string
  /** The stack trace of a crash. */
  readonly stack?: string
}

export interface JournalQuery {
  /** An actor's name; `*` is a wildcard. */
  readonly actor?: string | undefined
  /** Returns only log records, or only supervision events. Default: both. */
  readonly kind?: JournalEntry['kind'] | undefined
  /** Start with at most this many past entries. */
  readonly tail?: number | undefined
  /** Continue with new entries until the signal is aborted or the cluster stops. */
  readonly follow?: boolean | undefined
  /** Aborting it ends the iteration. */
  readonly signal?: AbortSignal | undefined
}

/** For each kind, so that a noisy log cannot push out a crash. */
const entriesMax = 5_000
/** For each follower. */
const unreadEntriesMax = 10_000

/** The entry that stands for dropped ones. It matches every query. */
export function gapEntry(dropped: number, { at }: Pick<JournalEntry, 'at'>): JournalEntry {
  const message = `${dropped} entries were dropped because the reader was too slow`
  return { kind: 'log', type: 'dropped', at, level: 'warn', actor: 'cluster', message }
}

/** The message, with the fields and the stack trace. */
export function textOfEntry({ message, fields = {}, stack }: JournalEntry): string {
  const details = Object.entries(fields).map(([key, value]) => ` ${key}=${exactJson(value ?? null)}`)
  return `${message}${details.join('')}${stack ? `\n${stack}` : ''}`
}

export class Journal {
  readonly crashes = new Crashes()
  readonly #kept: Record<JournalEntry['kind'], { order: number; entry: JournalEntry }[]> = { log: [], event: [] }
  readonly #live = createEventStream<JournalEntry>(unreadEntriesMax, gapEntry)
  #count = 0

  log(record: LogRecord): void {
    this.crashes.observeLog(record)
    this.#add({ kind: 'log', ...record })
  }

  event(event: SupervisionEvent | HostEvent): void {
    if (event.type === 'ended') this.crashes.observe(event)
    const { at, name, type, ...rest } = event
    const { reason, ...fields } = rest as Partial<SupervisionEvent>
    const isFailure = reason ? reason.type !== 'shutdown' : type === 'deadlock' || type === 'poisoned'
    const message = reason ? `${type} (${reason.type}: ${reason.message})` : type
    const stack = type === 'ended' && reason && 'stack' in reason && reason.stack ? { stack: String(reason.stack) } : {}
    this.#add({ kind: 'event', at, actor: name, level: isFailure ? 'error' : 'info', type, message, fields, ...stack })
  }

  /** The entries so far that match, oldest first, and all later ones. The caller must end `live`. */
  open(matches: (entry: JournalEntry) => boolean): { past: JournalEntry[]; live: AsyncIterator<JournalEntry> } {
    const past = [...this.#kept.log, ...this.#kept.event].filter(({ entry }) => matches(entry)).sort((a, b) => a.order - b.order)
    return { past: past.map(({ entry }) => entry), live: this.#live[Symbol.asyncIterator]() }
  }

  async *read({ actor = '*', kind, tail = Number.POSITIVE_INFINITY, follow, signal }: JournalQuery = {}): AsyncGenerator<JournalEntry> {
    const matches = (entry: JournalEntry): boolean => (!kind || entry.kind === kind) && matchesGlob(actor, entry.actor)
    const { past, live } = this.open(matches)
    const stop = (): void => void live.return?.()
    signal?.addEventListener('abort', stop)
    try {
      for (const entry of past.slice(Math.max(0, past.length - tail))) yield entry
      if (!follow || signal?.aborted) return
      for await (const entry of { [Symbol.asyncIterator]: () => live }) if (entry.type === 'dropped' || matches(entry)) yield entry
    } finally {
      signal?.removeEventListener('abort', stop)
      stop()
    }
  }

  close(): void {
    this.#live.close()
  }

  #add(entry: JournalEntry): void {
    const kept = this.#kept[entry.kind]
    if (kept.push({ order: this.#count++, entry }) > entriesMax) kept.shift()
    this.#live.push(entry)
  }
}
