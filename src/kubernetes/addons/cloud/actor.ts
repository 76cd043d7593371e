/** The cloud-controller-manager: the node, route, service and volume controllers over one CloudProvider. */

import type { Behaviour } from '../../../kernel/behaviour.js'
import type { Context } from '../../../kernel/context.js'
import { runComponent } from '../../client/component.js'
import { IdleTracker } from '../../controllers/framework/activation/idle.js'
import { runController } from '../../controllers/framework/controller.js'
import type { CloudConfig } from './config.js'
import { nodeController } from './node-controller.js'
import type { CloudProtocol } from './protocol.js'
import type { CloudProvider } from './provider.js'
import { routeController } from './route-controller.js'
import { serviceController } from './service-controller.js'
import { volumeAttacher } from './volume-attacher.js'
import { volumeProvisioner } from './volume-provisioner.js'

export interface CloudPorts {
  provider(config: CloudConfig, context: Context): CloudProvider
}

export const cloudActor: Behaviour<CloudProtocol, CloudConfig, CloudPorts> = {
  role: 'addon',
  init(actor, config, ports) {
    let instancesChanged = () => {}
    const running = runComponent(actor, { userAgent: 'cloud-controller-manager', election: config.election }, (context, client) => {
      const provider = ports.provider(config, context)
      const idle = new IdleTracker(context)
      const controllers = [
        nodeController(provider.instances, (listener) => (instancesChanged = listener)),
        routeController(provider),
        serviceController(provider.loadBalancers),
        volumeProvisioner(provider.disks),
        volumeAttacher(provider.disks),
      ].map((controller) => runController(controller, { context, client, idle }))
      return { idle, controllers }
    })
    return {
      inspect: () => running()?.controllers.map((inspect) => inspect()) ?? [],
      calls: {
        idle: (_params, { signal }) => running()?.idle.isIdle(signal) ?? false,
        instancesChanged: () => void instancesChanged(),
      },
    }
  },
}
