/** The behaviour of a hub's three federation actors. */

import type { Behaviour } from '../../kernel/behaviour.js'
import type { NoProtocol } from '../../kernel/protocol.js'
import { runComponent } from '../client/component.js'
import { type ControllerKit, type Reconcile, runController } from '../controllers/framework/controller.js'
import { BindingController } from './binding-controller.js'
import { ClusterController } from './cluster-controller.js'
import type { FederationConfig } from './config.js'
import type { Connect } from './connections.js'
import { ExecutionController } from './execution-controller.js'

/** Enough that requests to a member that has just fallen silent do not hold up the others. */
const workers = 32

export const federationActor: Behaviour<NoProtocol, FederationConfig, { readonly connect: Connect }> = {
  role: 'federation',
  init(actor, config, { connect }) {
    const { name } = actor.self
    const start = (kit: ControllerKit): Reconcile => {
      const controller = {
        cluster: () => new ClusterController(kit, connect, config.failureThresholdMs),
        binding: () => new BindingController(kit),
        execution: () => new ExecutionController(kit, connect),
      }[config.controller]()
      return (key) => controller.reconcile(key)
    }
    const inspect = runComponent(actor, { userAgent: name, election: config.election }, (context, client) =>
      runController({ name, workers, start }, { context, client }),
    )
    return { inspect: () => inspect()?.() ?? { standby: true } }
  },
}
