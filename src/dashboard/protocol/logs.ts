import type { LogQuery, LogSearchResult } from '../../addons/logs/protocol.js'

export interface LogsApi {
  calls: {
    /** `withinMs` limits the age of lines, by the cluster's clock. */
    search: { params: { query: LogQuery; withinMs: number }; result: LogSearchResult }
  }
  streams: Record<never, never>
}
