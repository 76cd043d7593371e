/** The back end of the Logs view. */
import type { LogsApi } from '../protocol/logs.js'
import type { Backend, Routes } from './route.js'

export function logRoutes({ cluster, clock }: Backend): Routes<LogsApi> {
  return {
    calls: {
      search: ({ query, withinMs }, signal) =>
        cluster.logs.search({ ...query, ...(withinMs > 0 && { since: clock.now() - withinMs }), signal }),
    },
    streams: {},
  }
}
