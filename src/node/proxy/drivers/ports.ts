/** The real port of a proxy, as its configuration asks for it. */
import { connectNetwork } from '../../network/drivers/client.js'
import { createUserspaceForwarder } from '../../network/drivers/userspace.js'
import { createSimulatedForwarder } from '../../network/forwarder.js'
import type { ProxyPorts } from '../actor.js'

export const proxyPorts: ProxyPorts = {
  network: connectNetwork,
  forwarder: ({ runtime, portMap }, { clock }) =>
    runtime === 'sim' ? createSimulatedForwarder() : createUserspaceForwarder({ now: () => clock.monotonic(), portMap }),
}
