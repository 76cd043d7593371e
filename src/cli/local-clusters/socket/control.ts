/** Serves the control API on the command socket, under the API server's path and under the routes of earlier releases. */
import { text } from 'node:stream/consumers'
import { CodedError } from '../../../base/errors.js'
import { controlOf } from '../../../cluster/threads/control/endpoint.js'
import { type Method, takesOption } from '../../../cluster/threads/control/methods.js'
import { type Fields, notRemote, type Reply, resultOf, type WireResponse } from '../../../cluster/threads/control/wire.js'
import { exactJson, parseExact } from '../../../kubernetes/api/codec/exact-json.js'
import type { Cluster } from '../../../library/index.js'
import { type Handler, type Routes, untilClosed } from './handler.js'
import { type ReleasedRoute, releasedRoutes } from './released-routes.js'

type Serve = (method: string, body: string, left: AbortSignal) => Promise<WireResponse>

export function controlRoutes(cluster: Cluster): Routes {
  let service: Promise<{ serve: Serve }> | undefined
  const serve: Serve = async (method, body, left) => {
    // Only the user who runs the cluster can open the socket.
    service ??= controlOf(cluster).openService(cluster, true)
    return (await service).serve(encodeURIComponent(method), body, left)
  }
  const aliases = Object.entries(releasedRoutes).map(([method, released]) => [released.route, aliasOf(serve, method as Method, released)])
  return {
    'POST /troupe/v1/*': async ({ params: [method = ''], query, request, response }) => {
      // The process would stay, registered as a running cluster.
      if (method === 'stop') throw notRemote('call stop', 'use "troupe down"')
      // Nothing would end a session whose client has gone.
      if (query.size > 0) throw new CodedError('InvalidOption', `Cannot call ${method}: the command socket takes no query`)
      const left = untilClosed(response).signal
      const reply = await serve(method, await text(request), left)
      response.writeHead(reply.status, { 'content-type': 'application/json' }).end(reply.text)
    },
    ...Object.fromEntries(aliases),
  }
}

function aliasOf(serve: Serve, method: Method, { route, toFields, toResponse }: ReleasedRoute): Handler {
  return async ({ params, query, request, response }) => {
    const left = untilClosed(response).signal
    const call = async (name: Method, fields: Fields = {}): Promise<unknown> =>
      resultOf(parseExact((await serve(name, exactJson(fields), left)).text) as Reply)
    // Released commands send a timeout even to a method that never waits.
    const { timeoutMs, ...body } = JSON.parse((await text(request)) || '{}') as Fields
    const fields = toFields?.(body, params, query) ?? body
    const result = await call(method, takesOption(method, 'timeoutMs') ? { ...fields, timeoutMs } : fields)
    const converted = toResponse ? await toResponse(result, call) : result
    return converted ?? (route.startsWith('POST /control/') ? {} : undefined)
  }
}
