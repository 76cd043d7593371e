/**
 * The behaviour of every controller's actor: config names the controller, the catalogue loads it and nothing else. Its
 * requests go to the API server as messages, under the actor's own Kubernetes user.
 */
import { createClient } from '../client/client.js'
import { type Election, whileLeading } from '../client/leadership.js'
import type { Behaviour, Instance } from '../kernel/behaviour.js'
import type { Context } from '../kernel/context.js'
import { type ControllerName, loadController, loadedController } from './catalog.js'
import { type ControllerProtocol, IdleTracker } from './framework/activation/idle.js'
import { type Controller, type ControllerPorts, runController } from './framework/controller.js'
import type { ControllerSettings } from './framework/settings.js'

export interface ControllerConfig extends ControllerSettings {
  readonly controller: ControllerName
  readonly election?: Election
}

export const controllerActor: Behaviour<ControllerProtocol, ControllerConfig, ControllerPorts> = {
  role: 'controller',
  init(context, config, ports) {
    // Loaded beforehand (the simulator's way: no turn of the real event loop may come in between) or on demand.
    const loaded = loadedController(config.controller)
    return loaded
      ? begin(context, loaded, config, ports)
      : loadController(config.controller).then((controller) => begin(context, controller, config, ports))
  },
}

function begin(context: Context, controller: Controller, settings: ControllerConfig, ports: ControllerPorts): Instance<ControllerProtocol> {
  const idle = new IdleTracker(context)
  let inspect: (() => unknown) | undefined
  whileLeading(context, settings.election, (transport) => {
    const client = createClient({ transport, clock: context.clock, userAgent: controller.name })
    inspect = runController(controller, { context, client, settings, ports, idle })
  })
  return {
    inspect: () => inspect?.() ?? { controller: controller.name, standby: true },
    calls: { idle: (_params, { signal }) => inspect !== undefined && idle.isIdle(signal) },
  }
}
