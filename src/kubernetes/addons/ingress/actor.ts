/** The ingress controller and its proxy, in one actor. */

import type { PodRoute } from '../../../base/pod-route.js'
import type { Behaviour } from '../../../kernel/behaviour.js'
import { runComponent } from '../../client/component.js'
import type { Election } from '../../client/leadership.js'
import { type ControllerProtocol, IdleTracker } from '../../controllers/framework/activation/idle.js'
import { type Controller, runController } from '../../controllers/framework/controller.js'
import type { NetworkClient } from '../../node/network/protocol.js'
import { IngressReconciler, type ListenConfig } from './reconciler.js'
import type { IngressServer, Router } from './server.js'

export interface IngressConfig extends ListenConfig {
  /** Absent where the host reaches pod addresses directly. */
  readonly podRoute?: PodRoute
  readonly election?: Election
}

export interface IngressPorts {
  server(config: IngressConfig, router: Router, network: NetworkClient | undefined): IngressServer
  /** Connects to the pod network of the oci runtime. */
  network?(socket: string): NetworkClient
}

export const ingressActor: Behaviour<ControllerProtocol, IngressConfig, IngressPorts> = {
  role: 'addon',
  init(actor, config, ports) {
    const network = config.podRoute && 'socket' in config.podRoute ? ports.network?.(config.podRoute.socket) : undefined
    const controller: Controller = {
      name: 'ingress-controller',
      start(kit) {
        const reconciler = new IngressReconciler(kit, config, (router) => ports.server(config, router, network), network)
        return (key, { client }) => reconciler.reconcile(key, client)
      },
    }
    const running = runComponent(actor, { userAgent: controller.name, election: config.election }, (context, client) => {
      const idle = new IdleTracker(context)
      return { idle, inspect: runController(controller, { context, client, idle }) }
    })
    return { inspect: () => running()?.inspect(), calls: { idle: (_params, { signal }) => running()?.idle.isIdle(signal) ?? false } }
  },
}
