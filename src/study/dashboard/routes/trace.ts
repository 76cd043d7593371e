/** The back end of the Trace view. */
import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { TraceRecord } from '../../../kernel/trace/event.js'
import { packTrace } from '../../../kernel/trace/pack.js'
import { type TraceApi, traceRecordsMax } from '../protocol/trace.js'
import type { Backend, Routes } from './route.js'

const periodMs = 200

export function traceRoutes({ cluster, clock }: Backend): Routes<TraceApi> {
  return {
    calls: {},
    streams: {
      async *record(_, signal, input) {
        const stop = new AbortController()
        const abort = (): void => stop.abort()
        signal.addEventListener('abort', abort)
        // Actors report in batches, so the last events before the request to stop are still on their way.
        input[Symbol.asyncIterator]()
          .next()
          .then(() => void clock.after(periodMs, abort), abort)
        const recording = cluster.trace({ signal: stop.signal })
        const unsent: TraceRecord[] = []
        let isOver = false
        const read = async (): Promise<void> => {
          let count = 0
          for await (const record of recording) {
            unsent.push(record)
            if (++count >= traceRecordsMax) return abort()
          }
        }
        void read().finally(() => (isOver = true))
        while (!isOver || unsent.length > 0) {
          await sleep(clock, periodMs, signal)
          yield packTrace({ header: recording.header, records: unsent.splice(0) })
        }
        if (!stop.signal.aborted) throw new CodedError('NotRunning', 'The cluster stopped during the recording')
      },
    },
  }
}
