/** Serves the commands of a running cluster: JSON over HTTP, on a Unix socket that only its user can open. routes.ts lists them. */

import { chmod, rm } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { CodedError } from '../../../base/errors.js'
import type { JoinedNode } from '../../../cluster/join/types.js'
import { failureOf } from '../../../cluster/threads/control/wire.js'
import { exactJson } from '../../../kubernetes/api/codec/exact-json.js'
import type { Cluster } from '../../../library/index.js'
import type { Routes } from './handler.js'
import { downRoute, routesOf } from './routes.js'

export interface CommandServer {
  /** Whether a request has arrived. */
  wasUsed(): boolean
  close(): Promise<void>
}

/** Resolves when the socket listens. POST /down calls `down`. */
export function serveCommands(
  path: string,
  cluster: Cluster | JoinedNode | { routes(startedAt: number): Routes },
  startedAt: number,
  down: (graceMs?: number) => void,
): Promise<CommandServer> {
  if ('routes' in cluster) return serveRoutes(path, { ...downRoute(down), ...cluster.routes(startedAt) })
  const nodeRefusal = () => new CodedError('InvalidOption', `"${cluster.name}" is a joined node. Run this command on a control-plane host.`)
  return serveRoutes(path, { ...downRoute(down), ...routesOf(cluster, startedAt) }, 'store' in cluster ? undefined : nodeRefusal)
}

/** `routes` may gain entries later. */
export async function serveRoutes(
  path: string,
  routes: Routes,
  unknownRoute = (route: string): CodedError => new CodedError('NoSuchMethod', `Cannot ${route}: no such command`),
): Promise<CommandServer> {
  let wasUsed = false
  // An image archive can take longer to arrive than Node's limit of five minutes.
  const server = createServer({ requestTimeout: 0 }, (request, response) => {
    wasUsed = true
    dispatch(routes, request, response, unknownRoute).catch((error: unknown) => sendError(response, error))
  })
  // A named pipe is not a file. By default only its creator and administrators can write to it.
  const isFile = process.platform !== 'win32'
  if (isFile) await rm(path, { force: true })
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(path, resolve))
  if (isFile) await chmod(path, 0o600)
  return {
    wasUsed: () => wasUsed,
    async close() {
      server.closeAllConnections()
      await new Promise((resolve) => server.close(resolve))
      if (isFile) await rm(path, { force: true })
    },
  }
}

async function dispatch(
  routes: Routes,
  request: IncomingMessage,
  response: ServerResponse,
  unknownRoute: (route: string) => Error,
): Promise<void> {
  const [path, search] = (request.url ?? '').split('?')
  const route = `${request.method} ${path}`
  for (const [pattern, handle] of Object.entries(routes)) {
    const params = new RegExp(`^${pattern.replaceAll('*', '([^/]+)')}$`).exec(route)?.slice(1).map(decodeURIComponent)
    if (!params) continue
    const body = await handle({ params, query: new URLSearchParams(search), request, response })
    if (!response.headersSent) sendJson(response, body === undefined ? 204 : 200, body)
    return
  }
  throw unknownRoute(route)
}

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(exactJson(body))
}

function sendError(response: ServerResponse, error: unknown): void {
  // Once the status is sent, only a broken connection shows the client that the body is incomplete.
  if (response.headersSent) {
    response.destroy()
    return
  }
  const failure = failureOf(error)
  sendJson(response, failure.code ?? 500, failure)
}
