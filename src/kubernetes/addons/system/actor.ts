/**
 * The actor of the system add-on, which shows Troupe's own actors as pods. It keeps no state: each reconcile reads the state of the actors
 * from the main thread, which sends `changed` when that state changes.
 */

import type { Behaviour } from '../../../kernel/behaviour.js'
import { runComponent } from '../../client/component.js'
import { type Controller, runController } from '../../controllers/framework/controller.js'
import type { SystemConfig } from '../framework/definition.js'
import { type SystemProtocol, systemActorName } from './protocol.js'
import { everything, SystemReconciler } from './reconciler.js'

export const systemActor: Behaviour<SystemProtocol, SystemConfig> = {
  role: 'addon',
  init(actor, config) {
    let changed = (): void => {}
    const controller: Controller = {
      name: systemActorName,
      workers: 1,
      start(kit) {
        const reconciler = new SystemReconciler(kit, config)
        changed = () => kit.queue.add(everything)
        return (_, own) => reconciler.reconcile(own)
      },
    }
    const running = config.isPassive
      ? () => undefined
      : runComponent(actor, { userAgent: systemActorName, election: undefined }, (context, client) =>
          runController(controller, { context, client }),
        )
    return { inspect: () => running()?.(), calls: { idle: () => false }, casts: { changed: () => changed() } }
  },
}
