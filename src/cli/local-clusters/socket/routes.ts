/** The routes of the command socket. A command calls only a cluster of its own version, except for POST /down. */
import { CodedError } from '../../../base/errors.js'
import { matches } from '../../../base/schema.js'
import { stopGraceRange } from '../../../cluster/config/cluster-options.js'
import type { JoinedNode } from '../../../cluster/join/types.js'
import type { Cluster } from '../../../library/index.js'
import { controlPlaneMethods, processMethods } from './command-methods.js'
import { controlRoutes } from './control.js'
import { methodRoutes, type Routes } from './handler.js'

export function routesOf(target: Cluster | JoinedNode, startedAt: number): Routes {
  return {
    ...methodRoutes(processMethods(target, startedAt)),
    ...('store' in target && methodRoutes(controlPlaneMethods(target))),
    ...controlRoutes(target),
  }
}

/** This route must not change: the command of any version stops a cluster of any other with it. */
export function downRoute(down: (graceMs?: number) => void): Routes {
  return {
    'POST /down': ({ query, response }) => {
      const graceMs = query.has('graceMs') ? Number(query.get('graceMs')) : undefined
      if (graceMs !== undefined && !matches(stopGraceRange, graceMs))
        throw new CodedError('InvalidOption', 'Cannot stop the cluster: the grace period must be from 0 to 1h')
      response.writeHead(204).end()
      down(graceMs)
    },
  }
}
