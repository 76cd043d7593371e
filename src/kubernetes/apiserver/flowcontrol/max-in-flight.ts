/**
 * The max-in-flight filter: one limit for read-only and one for mutating requests, without queuing
 * (apiserver/pkg/server/filters/maxinflight.go).
 */
import type { Metrics } from '../../../base/metrics.js'
import { mastersGroup } from '../authn/user.js'
import { isLongRunning } from '../pipeline/router.js'
import { type FlowControl, tooManyRequests } from './control.js'
import { createInFlight, kindOfVerb } from './in-flight.js'
import type { FlowControlSettings } from './protocol.js'

export function createMaxInFlight({ readsMax, writesMax }: FlowControlSettings, metrics: Metrics): FlowControl {
  const refused = metrics.counter('apiserver_dropped_requests_total', 'Number of requests dropped with "Try again later" response')
  const inFlight = createInFlight(metrics)
  const bounds = { readOnly: readsMax, mutating: writesMax }
  return {
    async handle({ info, user, headers }, run) {
      if (isLongRunning(info)) return run()
      const kind = kindOfVerb(info.verb)
      // Administrators are exempt, so that they can fix the cause of an overload.
      if (bounds[kind] > 0 && inFlight.count(kind) >= bounds[kind] && !user.groups.includes(mastersGroup)) {
        refused.add(1, { request_kind: kind })
        return tooManyRequests(headers)
      }
      inFlight.enter(kind)
      try {
        return await run()
      } finally {
        inFlight.leave(kind)
      }
    },
    gauge: () => inFlight.gauge(),
    dump: () => undefined,
  }
}
