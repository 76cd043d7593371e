import type { LogQuery, LogSearchResult } from '../../../kubernetes/addons/logs/protocol.js'

export interface LogsApi {
  calls: {
    /** `withinMs` limits the age of lines; 0 is no limit. */
    search: { params: { query: LogQuery; withinMs: number }; result: LogSearchResult }
  }
  streams: Record<never, never>
}
