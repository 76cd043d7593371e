/** The proxy's real dependencies, selected by its configuration. */
import { nodeTransport } from '../../../client/drivers/node-kubeconfig.js'
import { connectNetwork } from '../../network/drivers/client.js'
import { createUserspaceForwarder } from '../../network/drivers/userspace.js'
import { createSimulatedForwarder } from '../../network/forwarder.js'
import type { ProxyPorts } from '../actor.js'

export const proxyPorts: ProxyPorts = {
  network: connectNetwork,
  transport: nodeTransport,
  hostNetwork: async (config, nodeIp) => ({
    network: (await import('../../network/drivers/host-network.js')).openHostNetwork(config, nodeIp),
    writeRoutes: (await import('../../network/drivers/host-routes.js')).writeHostRoutes,
  }),
  forwarder: ({ runtime, portMap }, { clock }) =>
    runtime === 'sim' ? createSimulatedForwarder() : createUserspaceForwarder({ now: () => clock.monotonic(), portMap }),
}
