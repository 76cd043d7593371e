/**
 * An audit backend: a bounded buffer in front of a sink. In mode 'batch', requests do not wait, and events that overflow the buffer are
 * dropped and counted. In the blocking modes, a request waits until its event is written.
 */
import type { Clock, Timer } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import type { Logger } from '../../base/log.js'
import type { AuditEvent } from './event.js'
import type { AuditBatching } from './protocol.js'

/** Writes events in order. The sink does its own retries, so a rejection is final. */
export type AuditSink = (events: readonly AuditEvent[]) => Promise<void>

export interface AuditBackend {
  readonly mode: AuditBatching['mode']
  /** Rejects only in mode 'blocking-strict'. */
  record(event: AuditEvent): Promise<void> | undefined
  /** Writes all buffered events. */
  flush(): Promise<void>
}

export interface BackendOptions {
  readonly batching: AuditBatching
  readonly sink: AuditSink
  readonly clock: Clock
  readonly log: Logger
  /** Called with the number of dropped events. */
  readonly lost: (count: number) => void
}

export function createBackend({ batching, sink, clock, log, lost }: BackendOptions): AuditBackend {
  const { mode, bufferEvents, batchEventsMax, batchWaitMs } = batching
  const buffer: AuditEvent[] = []
  let timer: Timer | undefined
  let work: Promise<void> = Promise.resolve()

  async function deliver(events: readonly AuditEvent[]): Promise<void> {
    try {
      await sink(events)
    } catch (error) {
      lost(events.length)
      log.error('Audit events were lost', { count: events.length, error: messageOf(error) })
      if (mode === 'blocking-strict') throw error
    }
  }

  /** Batches are sent one at a time to keep the events in order. */
  function send(): Promise<void> {
    timer?.cancel()
    timer = undefined
    const batch = buffer.splice(0, batchEventsMax)
    if (batch.length === 0) return work
    work = work.then(() => deliver(batch))
    return work
  }

  return {
    mode,
    record(event) {
      if (mode !== 'batch') {
        const done = work.then(() => deliver([event]))
        work = done.catch(() => {})
        return done
      }
      if (buffer.length >= bufferEvents) {
        lost(1)
        return undefined
      }
      buffer.push(event)
      if (buffer.length >= batchEventsMax) void send()
      else timer ??= clock.after(batchWaitMs, () => void send())
      return undefined
    },
    async flush() {
      while (buffer.length > 0) await send()
      await work
    },
  }
}
