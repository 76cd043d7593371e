/**
 * An audit backend: a bounded buffer in front of a sink. In mode 'batch', requests do not wait, and events that overflow the buffer are
 * dropped and counted. In the blocking modes, a request waits until its event is written.
 */
import type { Clock, Timer } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import type { Logger } from '../../../base/log.js'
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

/** In the blocking modes. Waiting requests are no bound, because a client can give up and send another. */
const blockedEventsMax = 10_000
const warningIntervalMs = 60_000

export function createBackend(options: BackendOptions): AuditBackend {
  return (options.batching.mode === 'batch' ? batchBackend : blockingBackend)(options, createDelivery(options))
}

interface Delivery {
  /** Rejects only in mode 'blocking-strict'. */
  send(events: readonly AuditEvent[]): Promise<void>
  /** Counts an event that found no room. */
  drop(): void
}

function createDelivery({ batching, sink, clock, log, lost }: BackendOptions): Delivery {
  let warnedAt = Number.NEGATIVE_INFINITY
  return {
    async send(events) {
      try {
        await sink(events)
      } catch (error) {
        lost(events.length)
        log.error('Audit events were lost', { count: events.length, error: messageOf(error) })
        if (batching.mode === 'blocking-strict') throw error
      }
    },
    drop() {
      lost(1)
      if (clock.monotonic() - warnedAt < warningIntervalMs) return
      warnedAt = clock.monotonic()
      log.error('The audit buffer is full, so events are dropped. The metric apiserver_audit_error_total counts them')
    },
  }
}

/** Batches are sent one at a time, in order. An event stays in the buffer until its batch is sent. */
function batchBackend({ batching, clock }: BackendOptions, delivery: Delivery): AuditBackend {
  const { mode, bufferEvents, batchEventsMax, batchWaitMs } = batching
  const buffer: AuditEvent[] = []
  let timer: Timer | undefined
  let sending: Promise<void> | undefined
  /** The number of events at the front of the buffer that no longer wait for a full batch. */
  let overdue = 0

  function sendIfDue(): void {
    if (sending || (overdue === 0 && buffer.length < Math.min(batchEventsMax, bufferEvents))) return
    const batch = buffer.splice(0, batchEventsMax)
    overdue = Math.max(0, overdue - batch.length)
    if (buffer.length === 0) cancelTimer()
    sending = delivery.send(batch).then(() => {
      sending = undefined
      sendIfDue()
    })
  }
  function cancelTimer(): void {
    timer?.cancel()
    timer = undefined
  }
  function sendAll(): void {
    cancelTimer()
    overdue = buffer.length
    sendIfDue()
  }
  return {
    mode,
    record(event) {
      if (buffer.length >= bufferEvents) {
        delivery.drop()
        return undefined
      }
      buffer.push(event)
      sendIfDue()
      if (buffer.length > 0) timer ??= clock.after(batchWaitMs, sendAll)
      return undefined
    },
    async flush() {
      for (sendAll(); sending; sendAll()) await sending
    },
  }
}

function blockingBackend({ batching: { mode } }: BackendOptions, delivery: Delivery): AuditBackend {
  let work: Promise<void> = Promise.resolve()
  let waiting = 0
  return {
    mode,
    record(event) {
      if (waiting >= blockedEventsMax) {
        delivery.drop()
        if (mode === 'blocking') return undefined
        return Promise.reject(new CodedError('Overloaded', `Cannot record the audit event: ${waiting} events are already waiting`))
      }
      waiting++
      const done = work.then(() => delivery.send([event])).finally(() => waiting--)
      work = done.catch(() => {})
      return done
    },
    flush: () => work,
  }
}
