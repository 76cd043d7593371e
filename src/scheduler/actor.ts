/**
 * The behaviour of the scheduler's actor. It speaks to the API server as system:kube-scheduler and answers nothing but
 * inspection. Read next: scheduler.ts.
 */

import { createClient } from '../client/client.js'
import { type Election, whileLeading } from '../client/leadership.js'
import type { Behaviour } from '../kernel/behaviour.js'
import type { NoProtocol } from '../kernel/protocol.js'
import { runScheduler, type SchedulerConfig, type SchedulerPorts } from './scheduler.js'

export { loadDeviceSelectors } from './devices/selectors.js'
export type { SchedulerConfig } from './scheduler.js'

export const schedulerActor: Behaviour<NoProtocol, (SchedulerConfig & { readonly election?: Election }) | undefined, SchedulerPorts> = {
  role: 'scheduler',
  init(context, config, ports) {
    let inspect = (): unknown => ({ standby: true })
    whileLeading(context, config?.election, (transport) => {
      const client = createClient({ transport, clock: context.clock, userAgent: 'kube-scheduler' })
      inspect = runScheduler({ context, client, config: config ?? {}, ports }).inspect
    })
    return { inspect: () => inspect() }
  },
}
