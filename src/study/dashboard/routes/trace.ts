/** The back end of the Trace view. A recording outlasts its page, and ends with the dashboard. */
import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { TraceRecord } from '../../../kernel/trace/event.js'
import { packTrace } from '../../../kernel/trace/pack.js'
import { type RecordingUpdate, type TraceApi, traceRecordsMax } from '../protocol/trace.js'
import type { Backend, Routes } from './route.js'

const periodMs = 200

interface Recording {
  readonly id: number
  readonly stop: AbortController
  /** Packed, they take a tenth of the records' memory. */
  readonly updates: RecordingUpdate[]
}

function startRecording({ cluster, clock, signal }: Backend, id: number): Recording {
  const stop = new AbortController()
  const trace = cluster.trace({ signal: AbortSignal.any([signal, stop.signal]) })
  const updates: RecordingUpdate[] = []
  const unpacked: TraceRecord[] = []
  let isRunning = true
  const read = async (): Promise<void> => {
    let count = 0
    for await (const record of trace) {
      unpacked.push(record)
      if (++count >= traceRecordsMax) return stop.abort()
    }
  }
  const pack = (): void => {
    updates.push({ id, isRunning, added: packTrace({ header: trace.header, records: unpacked.splice(0) }) })
    if (isRunning) clock.after(periodMs, pack)
  }
  void read().finally(() => (isRunning = false))
  pack()
  return { id, stop, updates }
}

export function traceRoutes(backend: Backend): Routes<TraceApi> {
  const { clock } = backend
  let current: Recording | undefined
  return {
    calls: {
      async start({ replaces }) {
        if (replaces !== current?.id) throw new CodedError('Conflict', 'Another tab has started a recording')
        current?.stop.abort()
        current = startRecording(backend, (current?.id ?? 0) + 1)
      },
      async stop() {
        const recording = current
        // Actors report in batches, so the last events before this request are still on their way.
        await sleep(clock, periodMs)
        recording?.stop.abort()
      },
    },
    streams: {
      async *recording(_, signal) {
        let followed = current
        let sent = 0
        for (;;) {
          if (followed !== current) sent = 0
          followed = current
          const update = followed?.updates[sent]
          if (update) {
            sent++
            yield update
          } else await sleep(clock, periodMs / 2, signal)
        }
      },
    },
  }
}
