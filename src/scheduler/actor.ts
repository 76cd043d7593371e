/**
 * The behaviour of the scheduler's actor. It speaks to the API server as system:kube-scheduler.
 * Read next: scheduler.ts.
 */

import { createClient } from '../client/client.js'
import { type Election, whileLeading } from '../client/leadership.js'
import type { Behaviour } from '../kernel/behaviour.js'
import type { SchedulerProtocol } from './protocol.js'
import { type RunningScheduler, runScheduler, type SchedulerConfig, type SchedulerPorts } from './scheduler.js'

export { loadDeviceSelectors } from './devices/selectors.js'
export type { SchedulerConfig } from './scheduler.js'

export const schedulerActor: Behaviour<
  SchedulerProtocol,
  (SchedulerConfig & { readonly election?: Election }) | undefined,
  SchedulerPorts
> = {
  role: 'scheduler',
  init(context, config, ports) {
    let scheduler: RunningScheduler | undefined
    whileLeading(context, config?.election, (transport) => {
      const client = createClient({ transport, clock: context.clock, userAgent: 'kube-scheduler' })
      scheduler = runScheduler({ context, client, config: config ?? {}, ports })
    })
    return { calls: { explain: ({ uid }) => scheduler?.explain(uid) ?? null }, inspect: () => scheduler?.inspect() ?? { standby: true } }
  },
}
