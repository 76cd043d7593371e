/**
 * Sends stored lines to a sink. The store is the buffer, so a sink that is down delays nothing else. The position is saved after each
 * write, and a line's id is always the same, so a write that is repeated adds no duplicates.
 */
import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { createLimiter } from '../../../base/limiter.js'
import type { Context } from '../../../kernel/context.js'
import { createBackoff } from '../../client/backoff.js'
import type { EventRecorder } from '../../client/events.js'
import type { Batch, LogStore, Segment } from './log-store.js'
import type { LogDocument, LogSink, SinkConfig } from './sink.js'

interface Position {
  /** A new destination starts with the oldest line. */
  readonly destination: string
  readonly segment: number
  readonly offset: number
}

export interface ExporterParts {
  readonly context: Context
  readonly store: LogStore
  readonly events: EventRecorder
  readonly sink: LogSink
}

const positionFile = 'export.json'
const flushMs = 1_000
const documentsPerWrite = 2_000

/** Labels are a list, because `app` and `app.kubernetes.io/name` cannot both be fields of one index. */
function documentsOf({ stream, origin: { labels, ...origin }, lines }: Batch): LogDocument[] {
  const fields = { ...origin, labels: labels && Object.entries(labels).map((label) => label.join('=')) }
  return lines.map(([timestamp, ordinal, message]) => ({
    id: `${stream}/${timestamp}/${ordinal}`,
    body: { '@timestamp': timestamp, message, ...fields },
  }))
}

export class Exporter {
  readonly #parts: ExporterParts
  readonly #inOrder = createLimiter(1)
  #position: Position

  constructor(parts: ExporterParts, { url, index }: SinkConfig) {
    this.#parts = parts
    const withoutPassword = url.replace(/\/\/.*@/, '//').replace(/\/$/, '')
    this.#position = { destination: `${withoutPassword}/${index}`, segment: 0, offset: 0 }
  }

  /** The oldest segment with lines that have not been sent. */
  get pending(): Segment | undefined {
    const { segment, offset } = this.#position
    return this.#parts.store.segments.find(({ number, bytes }) => number > segment || (number === segment && bytes > offset))
  }

  /** Call it before anything is appended: a power cut may have shortened the newest segment. */
  async resume(): Promise<void> {
    const { store } = this.#parts
    const saved = await store.loadState<Position>(positionFile)
    const newest = store.segments.at(-1)
    if (saved?.destination !== this.#position.destination || !newest || saved.segment > newest.number) return
    this.#position = saved.segment === newest.number ? { ...saved, offset: Math.min(saved.offset, newest.bytes) } : saved
  }

  async run(): Promise<void> {
    const { context } = this.#parts
    const backoff = createBackoff(context.random, { firstMs: flushMs, maxMs: 15_000 })
    while (!context.signal.aborted) {
      try {
        await this.flush()
        backoff.reset()
      } catch (error) {
        // Elasticsearch's client puts the cause on a later line, which kubectl does not print.
        const message = `Cannot export logs to ${this.#position.destination}: ${messageOf(error).replace(/\s+/g, ' ')}`
        context.problem('export', message)
        this.#warn('LogExportFailed', message)
      }
      await sleep(context.clock, backoff.next(), context.signal)
    }
  }

  /** Sends what is stored now. */
  flush(): Promise<void> {
    return this.#inOrder(async () => {
      const last = this.#parts.store.segments.at(-1)
      for (let segment = this.pending; segment; segment = segment === last ? undefined : this.pending) await this.#send(segment)
    })
  }

  async #send(segment: Segment): Promise<void> {
    const { context, store, sink } = this.#parts
    const { destination, segment: previous, offset } = this.#position
    const end = segment.bytes
    const hasGap = previous > 0 && previous < (store.segments[0]?.number ?? 0)
    const documents = (await store.read(segment, segment.number === previous ? offset : 0, end)).flatMap(documentsOf)
    for (let at = 0; at < documents.length; at += documentsPerWrite) {
      const refused = await sink.write(documents.slice(at, at + documentsPerWrite))
      if (refused.length > 0) this.#warn('LogsDropped', `${destination} refused ${refused.length} log lines: ${refused[0]}`)
    }
    if (hasGap) this.#warn('LogsDropped', 'The size limit removed log lines before they were exported. Raise logs.maxSize')
    this.#position = { destination, segment: segment.number, offset: end }
    await store.saveState(positionFile, this.#position)
    context.problem('export', undefined)
  }

  /** The sink has no object of its own. */
  #warn(reason: string, message: string): void {
    this.#parts.events.event({ apiVersion: 'v1', kind: 'Namespace', name: 'kube-system' }, 'Warning', reason, message.slice(0, 1_000))
  }
}
