/** Keeps a control-plane host's routes to pods, which the API server needs for webhooks, extension servers and its proxy subresources. */

import type { Behaviour } from '../../../kernel/behaviour.js'
import type { NoProtocol } from '../../../kernel/protocol.js'
import { createClient } from '../../client/client.js'
import { createActorTransport } from '../../client/transport-actor.js'
import { keepRoutes, type WriteRoutes } from '../network/routes.js'
import type { RoutesConfig } from './config.js'

export const routesActor: Behaviour<NoProtocol, RoutesConfig, { readonly writeRoutes: WriteRoutes }> = {
  role: 'routes',
  init(context, { podSubnet }, { writeRoutes }) {
    context.activity.reportOnlyDeclared()
    const client = createClient({ transport: createActorTransport(context), clock: context.clock, userAgent: 'troupe-routes' })
    keepRoutes(context, client, podSubnet, writeRoutes)
    return {}
  },
}
