/**
 * The actor that runs a controller. Its config names the controller, and only that controller's code is loaded. It sends API requests as
 * messages, authenticated as the actor's own Kubernetes user.
 */

import type { Behaviour, Instance } from '../../kernel/behaviour.js'
import type { Context } from '../../kernel/context.js'
import { scrapeSelf } from '../../kernel/scrape.js'
import { runComponent } from '../client/component.js'
import type { ControllerConfig } from './config.js'
import { type ControllerProtocol, IdleTracker } from './framework/activation/idle.js'
import { type Controller, type ControllerPorts, runController } from './framework/controller.js'
import { loadController, loadedController } from './loader.js'

export const controllerActor: Behaviour<ControllerProtocol, ControllerConfig, ControllerPorts> = {
  role: 'controller',
  init(context, config, ports) {
    // The simulator preloads controllers, because it must not yield to the real event loop. Threads load them on demand.
    const loaded = loadedController(config.controller)
    return loaded
      ? begin(context, loaded, config, ports)
      : loadController(config.controller).then((controller) => begin(context, controller, config, ports))
  },
}

function begin(actor: Context, controller: Controller, settings: ControllerConfig, ports: ControllerPorts): Instance<ControllerProtocol> {
  // Upstream's controllers share one field manager, and tools such as Argo CD name it to ignore their fields.
  const identity = { userAgent: controller.name, fieldManager: 'kube-controller-manager' }
  const running = runComponent(actor, { ...identity, election: settings.election }, (context, client) => {
    const idle = new IdleTracker(context)
    return { idle, inspect: runController(controller, { context, client, settings, ports, idle }) }
  })
  return {
    inspect: () => running()?.inspect() ?? { controller: controller.name, standby: true },
    calls: {
      idle: (_params, { signal }) =>
        running()
          ?.idle.isIdle(signal)
          .then((isIdle) => isIdle && scrapeSelf(actor)) ?? false,
    },
  }
}
