/** Serves the control API on the command socket, under the same path as the API server does. */

import { text } from 'node:stream/consumers'
import { CodedError } from '../../../base/errors.js'
import type { JoinedNode } from '../../../cluster/join/types.js'
import { controlOf } from '../../../cluster/threads/control/endpoint.js'
import type { ControlService } from '../../../cluster/threads/control/service.js'
import { notRemote } from '../../../cluster/threads/control/wire.js'
import type { Cluster } from '../../../library/index.js'
import { type Routes, untilClosed } from './handler.js'

const nodeMethods = '(actors|kill|journal|session[.]\\w+|held[.]\\w+)'

export function controlRoutes(target: Cluster | JoinedNode): Routes {
  let service: Promise<ControlService> | undefined
  const heldSessions = new Set<string | null>()
  async function serve(method: string, query: URLSearchParams, body: string, left: AbortSignal) {
    service ??= openService(target)
    return (await service).serve(`${encodeURIComponent(method)}?${query}`, body, left)
  }
  return {
    // The response never ends. A session lasts as long as this request, so that a killed command leaves no plan or stream running.
    'POST /troupe/v1/session.hold': ({ query, response }) => {
      const left = untilClosed(response).signal
      heldSessions.add(query.get('session'))
      left.addEventListener('abort', () => {
        heldSessions.delete(query.get('session'))
        void serve('session.close', query, '', left)
      })
      response.writeHead(200).flushHeaders()
    },
    [`POST /troupe/v1/${'store' in target ? '*' : nodeMethods}`]: async ({ params: [method = ''], query, request, response }) => {
      // The process would stay, registered as a running cluster.
      if (method === 'stop') throw notRemote('call stop', 'use "troupe down"')
      const left = untilClosed(response).signal
      const body = await text(request)
      if (query.has('session') && !heldSessions.has(query.get('session')))
        throw new CodedError('NoSuchSession', 'no request holds the session')
      const reply = await serve(method, query, body, left)
      response.writeHead(reply.status, { 'content-type': 'application/json' }).end(reply.text)
    },
  }
}

/** The caller is the owner, because only the user who runs the cluster can open the socket. */
async function openService(target: Cluster | JoinedNode): Promise<ControlService> {
  if ('store' in target) return controlOf(target).openService(target, true)
  const { serviceOfNode } = await import('../../../cluster/threads/control/service.js')
  return serviceOfNode(target)
}
