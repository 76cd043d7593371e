/** Reports the Services that a proxy does not serve because of their size. */
import type { Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import type { EventRecorder } from '../../client/events.js'
import { oversizedServices, serviceRulesMax } from './endpoints.js'

/** Returns a function to call at each sync. It records one event when a Service exceeds the limit. */
export function createSizeReporter(recorder: EventRecorder): (services: readonly Service[], slices: readonly EndpointSlice[]) => void {
  const message = `Not served: its ports times its addresses, source ranges and endpoints exceed ${serviceRulesMax}. Split the Service`
  let reported = new Set<string | undefined>()
  return (services, slices) => {
    const oversized = oversizedServices(services, slices)
    for (const service of oversized) if (!reported.has(service.metadata.uid)) recorder.event(service, 'Warning', 'TooManyRules', message)
    reported = new Set(oversized.map(({ metadata }) => metadata.uid))
  }
}
