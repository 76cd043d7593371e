/** The scheduler's actor. It calls the API server as system:kube-scheduler, and runs scheduler.ts while it is the leader. */

import type { Behaviour } from '../../kernel/behaviour.js'
import { runComponent } from '../client/component.js'
import type { SchedulerConfig } from './config.js'
import type { SchedulerProtocol } from './protocol.js'
import { runScheduler, type SchedulerPorts } from './scheduler.js'

export { loadDeviceSelectors } from './devices/selectors.js'

export const schedulerActor: Behaviour<SchedulerProtocol, SchedulerConfig | undefined, SchedulerPorts> = {
  role: 'scheduler',
  init(actor, config, ports) {
    const scheduler = runComponent(actor, { userAgent: 'kube-scheduler', election: config?.election }, (context, client) =>
      runScheduler({ context, client, config: config ?? {}, ports }),
    )
    return {
      calls: { explain: ({ uid }) => scheduler()?.explain(uid) ?? null },
      inspect: () => scheduler()?.inspect() ?? { standby: true },
    }
  },
}
