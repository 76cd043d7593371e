/** The routes of the command socket. They are released, so existing ones must not change. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { json } from 'node:stream/consumers'
import { CodedError } from '../../base/errors.js'
import { matches } from '../../base/schema.js'
import { stopGraceRange } from '../../cluster/config/cluster-options.js'
import type { Cluster, Unstructured } from '../../index.js'
import type { JoinedNode } from '../../join/types.js'
import { cancelChaos, streamChaos } from './chaos.js'
import { controlsOf, runControl } from './control.js'
import { streamJournal } from './journal.js'
import { streamSnapshot } from './snapshot.js'
import { statusOf } from './status.js'
import { streamTrace } from './trace.js'

interface Call {
  /** The decoded path segments that the route's `*` match. */
  readonly params: readonly string[]
  readonly query: URLSearchParams
  readonly request: IncomingMessage
  readonly response: ServerResponse
}

/** Handlers by method and path. A handler writes the response itself, or returns its JSON body. Undefined is sent as 204. */
export type Routes = Readonly<Record<string, (call: Call) => unknown>>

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

function controlPlaneRoutes(cluster: Cluster): Routes {
  const { chaos, store } = cluster
  const controls = controlsOf(cluster)
  return {
    'POST /chaos': ({ request, response, query }) => streamChaos(cluster, request, response, query),
    'POST /chaos/random': async ({ request }) => {
      const { plan, namespace } = (await json(request)) as { plan: object; namespace: string }
      return chaos.randomPlan(plan, namespace)
    },
    'POST /chaos/search-plans': async ({ request }) => {
      const { plan, ...scope } = (await json(request)) as { plan: object }
      return chaos.searchPlans(plan, scope)
    },
    'POST /chaos/redeploy': async ({ request, response }) => {
      const { objects, timeoutMs } = (await json(request)) as { objects: Unstructured[]; timeoutMs: number }
      const cancel = new AbortController()
      response.once('close', () => cancel.abort())
      const { redeploy } = await import('../commands/chaos-deploy.js')
      return { warning: await redeploy(cluster, objects, { timeoutMs, signal: cancel.signal }) }
    },
    'POST /chaos/cancel/*': ({ params: [id = ''] }) => cancelChaos(id),
    'POST /chaos/heal': () => chaos.healAll(),
    'POST /chaos/install': async () => void (await chaos.install()),
    'GET /trace': ({ query, response }) => {
      const ms = query.get('ms') ?? ''
      if (!/^\d+$/.test(ms)) throw new CodedError('InvalidOption', 'Cannot record a trace: ms must be a whole number')
      return streamTrace(cluster, Number(ms), response)
    },
    'GET /store/status': () => store.status(),
    'GET /store/members': () => store.members(),
    'POST /store/members/*/add': async ({ params: [name = ''] }) => void (await store.changeMember('add', name)),
    'POST /store/members/*/remove': async ({ params: [name = ''] }) => void (await store.changeMember('remove', name)),
    'POST /store/members/*/promote': async ({ params: [name = ''] }) => void (await store.changeMember('promote', name)),
    'POST /store/leader': async ({ query }) => ({ leader: await store.moveLeader(query.get('to') ?? undefined) }),
    'POST /store/defragment': async () => void (await store.defragment()),
    'GET /store/snapshot': ({ response }) => streamSnapshot(store, response),
    'POST /control/*': async ({ params: [name = ''], request }) => runControl(controls, name, await json(request)),
  }
}
