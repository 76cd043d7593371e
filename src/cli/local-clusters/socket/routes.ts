/** The routes of the command socket. They are released, so existing ones must not change. */
import { json } from 'node:stream/consumers'
import { CodedError } from '../../../base/errors.js'
import { matches } from '../../../base/schema.js'
import { stopGraceRange } from '../../../cluster/config/cluster-options.js'
import type { JoinedNode } from '../../../cluster/join/types.js'
import type { NodeShellOptions } from '../../../cluster/threads/drivers/node-shell.js'
import type { Plan } from '../../../faults/plan/plan.js'
import type { Cluster, Unstructured } from '../../../library/index.js'
import { cancelChaos, streamChaos } from './chaos.js'
import { controlRoutes } from './control.js'
import { dashboardRoutes } from './dashboard.js'
import { type Routes, untilClosed } from './handler.js'
import { streamJournal } from './journal.js'
import { streamSnapshot } from './snapshot.js'
import { statusOf } from './status.js'
import { streamTrace } from './trace.js'

/** The first routes also serve a joined node, which has no control API. */
export function routesOf(target: Cluster | JoinedNode, startedAt: number, down: (graceMs?: number) => void): Routes {
  return {
    'GET /status': () => statusOf(target, startedAt),
    'GET /actors': () => target.actors(),
    'POST /actors/*/kill': async ({ params: [name = ''] }) => ((await target.kill(name)) ? undefined : { killed: false }),
    'POST /journal': ({ request, response }) => streamJournal(target, request, response),
    ...downRoute(down),
    ...('store' in target ? controlPlaneRoutes(target) : {}),
  }
}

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

/** Only streams, and what is no method of a Cluster, need a route of their own. */
function controlPlaneRoutes(cluster: Cluster): Routes {
  return {
    ...controlRoutes(cluster),
    ...dashboardRoutes(cluster),
    'POST /chaos': ({ request, response, query }) => streamChaos(cluster, request, response, query),
    'POST /chaos/redeploy': async ({ request, response }) => {
      const {
        objects,
        timeoutMs,
        isPatient = true,
        plan,
      } = (await json(request)) as { objects: Unstructured[]; timeoutMs: number; isPatient?: boolean; plan?: Plan }
      const cancel = untilClosed(response)
      const { redeploy } = await import('../../../finders/chaos/deploy.js')
      return { warning: await redeploy(cluster, objects, { timeoutMs, isPatient, plan, signal: cancel.signal }) }
    },
    'POST /chaos/cancel/*': ({ params: [id = ''] }) => cancelChaos(id),
    'GET /trace': ({ query, response }) => {
      const ms = query.get('ms') ?? ''
      if (!/^\d+$/.test(ms)) throw new CodedError('InvalidOption', 'Cannot record a trace: ms must be a whole number')
      return streamTrace(cluster, Number(ms), response)
    },
    'POST /nodes/*/shell': async ({ params: [node = ''], request }) =>
      (await import('../../../cluster/threads/drivers/node-shell.js')).prepareNodeShell(
        cluster,
        node,
        (await json(request)) as NodeShellOptions,
      ),
    'GET /secret-values': async () => (await import('../../../cluster/threads/drivers/diagnostics.js')).secretEntriesOf(cluster),
    'GET /store/snapshot': ({ response }) => streamSnapshot(cluster.store, response),
  }
}
