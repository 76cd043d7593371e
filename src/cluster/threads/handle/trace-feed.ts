/**
 * cluster.trace(): streams the messages of a running cluster to any number of readers. Actors record only while there is a reader. They
 * never wait for one: a slow reader loses records and gets a note with their number.
 */

import { RingQueue } from '../../../base/ring-queue.js'
import { troupeVersion } from '../../../base/version.js'
import type { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { ThreadHost } from '../../../kernel/thread/host.js'
import type { TraceHeader, TraceRecord } from '../../../kernel/trace/event.js'
import { createTraceRecorder } from '../../../kernel/trace/recorder.js'

/** A live recording that can be iterated once. Records are ordered per actor, not across actors. */
export interface TraceRecording extends AsyncIterable<TraceRecord> {
  /** Describes the recording. It is the first line of a trace file. */
  readonly header: TraceHeader
}

export interface TraceOptions {
  /** Ends the recording. Records that are already queued can still be read. */
  readonly signal?: AbortSignal
  /** Records kept for a reader that is behind. Default 100,000. */
  readonly recordsMax?: number
}

export interface TraceFeed {
  open(options?: TraceOptions): TraceRecording
  /** Adds a record that does not come from an actor. */
  mark(kind: 'violation' | 'fault', actor: string, detail: string): void
  close(): void
}

interface Reader {
  /** Removes its listener from the caller's signal. */
  unlisten?: () => void
  readonly queue: RingQueue<TraceRecord>
  readonly recordsMax: number
  dropped: number
  over: boolean
  wake: () => void
}

/** The module that extracts object names from messages. Every thread loads it when a recording starts. */
const describer = new URL('../../../kernel/trace/describe.js', import.meta.url)

export function createTraceFeed(host: ThreadHost, name: string, secrets: SecretValues): TraceFeed {
  const readers = new Set<Reader>()
  const originMs = performance.timeOrigin + performance.now()
  const now = (): number => performance.timeOrigin + performance.now() - originMs
  let recording: { end(): void } | undefined
  const emit = (unmasked: TraceRecord): void => {
    const record = unmasked.detail && !secrets.isEmpty ? { ...unmasked, detail: secrets.mask(unmasked.detail) } : unmasked
    for (const reader of readers) offer(reader, record)
  }
  let recorder = createTraceRecorder(emit)
  const leave = (reader: Reader): void => {
    reader.over = true
    reader.wake()
    reader.unlisten?.()
    if (!readers.delete(reader) || readers.size > 0) return
    recording?.end()
    recording = undefined
    recorder = createTraceRecorder(emit)
  }
  return {
    open({ signal, recordsMax = 100_000 } = {}) {
      const reader: Reader = { queue: new RingQueue(), recordsMax, dropped: 0, over: signal?.aborted === true, wake: () => {} }
      if (!reader.over) {
        readers.add(reader)
        recording ??= host.record({ describer, originMs, sink: (event) => recorder.stage(event) })
        const abort = (): void => leave(reader)
        signal?.addEventListener('abort', abort)
        reader.unlisten = () => signal?.removeEventListener('abort', abort)
      }
      return {
        header: { troupeTrace: 1, troupeVersion, source: 'cluster', epochMs: Math.round(Date.now() - now()), name },
        [Symbol.asyncIterator]: () => read(reader, leave),
      }
    },
    mark: (kind, actor, detail) => recorder.mark(kind, now(), actor, detail),
    close() {
      for (const reader of [...readers]) leave(reader)
    },
  }
}

function offer(reader: Reader, record: TraceRecord): void {
  if (reader.queue.size >= reader.recordsMax) {
    reader.dropped++
    return
  }
  if (reader.dropped > 0) {
    const detail = `${reader.dropped} records were dropped because the reader was too slow`
    reader.queue.push({ at: record.at, actor: 'trace', incarnation: 0, slot: -1, kind: 'note', clock: [], detail })
    reader.dropped = 0
  }
  reader.queue.push(record)
  reader.wake()
}

function read(reader: Reader, leave: (reader: Reader) => void): AsyncIterator<TraceRecord> {
  return {
    async next() {
      for (;;) {
        const value = reader.queue.shift()
        if (value !== undefined) return { done: false, value }
        if (reader.over) return { done: true, value: undefined }
        await new Promise<void>((resolve) => {
          reader.wake = resolve
        })
      }
    },
    async return() {
      leave(reader)
      return { done: true, value: undefined }
    },
  }
}
