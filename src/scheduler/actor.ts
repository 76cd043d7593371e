/** The scheduler's actor. It calls the API server as system:kube-scheduler, and runs scheduler.ts while it is the leader. */

import { createClient } from '../client/client.js'
import { whileLeading } from '../client/leadership.js'
import type { Behaviour } from '../kernel/behaviour.js'
import type { SchedulerConfig } from './config.js'
import type { SchedulerProtocol } from './protocol.js'
import { type RunningScheduler, runScheduler, type SchedulerPorts } from './scheduler.js'

export { loadDeviceSelectors } from './devices/selectors.js'

export const schedulerActor: Behaviour<SchedulerProtocol, SchedulerConfig | undefined, SchedulerPorts> = {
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
