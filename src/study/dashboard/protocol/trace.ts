import type { PackedTrace } from '../../../kernel/trace/pack.js'
import type { NoParams } from './api.js'

/** A recording ends by itself with this many records. */
export const traceRecordsMax = 100_000

export interface TraceApi {
  calls: Record<never, never>
  /** Each item has the records since the previous one. Any input ends the recording. */
  streams: { record: { params: NoParams; item: PackedTrace; input: NoParams } }
}
