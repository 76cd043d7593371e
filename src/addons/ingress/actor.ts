/** The ingress controller and its proxy, in one actor. */

import type { PodRoute } from '../../base/pod-route.js'
import { createClient } from '../../client/client.js'
import { type Election, whileLeading } from '../../client/leadership.js'
import { type ControllerProtocol, IdleTracker } from '../../controllers/framework/activation/idle.js'
import { type Controller, runController } from '../../controllers/framework/controller.js'
import type { Behaviour } from '../../kernel/behaviour.js'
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
  init(context, config, ports) {
    const idle = new IdleTracker(context)
    const network = config.podRoute && 'socket' in config.podRoute ? ports.network?.(config.podRoute.socket) : undefined
    const controller: Controller = {
      name: 'ingress-controller',
      start(kit) {
        const reconciler = new IngressReconciler(kit, config, (router) => ports.server(config, router, network), network)
        return (key, { client }) => reconciler.reconcile(key, client)
      },
    }
    let inspect: (() => unknown) | undefined
    whileLeading(context, config.election, (transport) => {
      const client = createClient({ transport, clock: context.clock, userAgent: controller.name })
      inspect = runController(controller, { context, client, idle })
    })
    return { inspect: () => inspect?.(), calls: { idle: (_params, { signal }) => inspect !== undefined && idle.isIdle(signal) } }
  },
}
