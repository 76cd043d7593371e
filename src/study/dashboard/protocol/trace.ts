import type { PackedTrace } from '../../../kernel/trace/pack.js'
import type { NoParams } from './api.js'

/** A recording ends by itself with this many records. */
export const traceRecordsMax = 100_000

export interface RecordingUpdate {
  readonly id: number
  readonly isRunning: boolean
  /** The records since the previous update with this id. */
  readonly added: PackedTrace
}

/** The server keeps one recording, which all pages share. */
export interface TraceApi {
  calls: {
    /** Fails with 'Conflict' unless `replaces` is the id of the recording that it discards, if there is one. */
    start: { params: { replaces?: number | undefined }; result: undefined }
    stop: { params: NoParams; result: undefined }
  }
  /** The current recording from its beginning, and then each later one. */
  streams: { recording: { params: NoParams; item: RecordingUpdate } }
}
