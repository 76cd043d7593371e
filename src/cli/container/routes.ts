/** The command socket of a cluster in a container. The host's process handles what concerns the host, and passes on the rest. */
import { once } from 'node:events'
import { request as httpRequest, type IncomingMessage, type ServerResponse } from 'node:http'
import { json } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { CodedError } from '../../base/errors.js'
import { send } from '../local-clusters/socket/client.js'
import type { DashboardAddress } from '../local-clusters/socket/dashboard.js'
import type { Routes } from '../local-clusters/socket/handler.js'
import type { ClusterStatus } from '../local-clusters/socket/status.js'
import type { HostPorts } from './ports.js'

export interface HostSide {
  /** A socket of the host that leads to the agent's routes. */
  readonly agent: string
  readonly ports: HostPorts
  /** Replaces the container's paths and process in the response to GET /status. */
  readonly status: Partial<ClusterStatus>
}

export function containerRoutes(side: HostSide, startedAt: number): Routes {
  const { agent, status } = side
  return {
    'GET /status': async () => ({ ...(await send(agent, 'GET /status', { timeoutMs: 0 }).json<ClusterStatus>()), ...status, startedAt }),
    'POST /(troupe/v1/tokens.create|control/token-create)': () => {
      throw new CodedError('InvalidOption', 'Cannot use "troupe token create" on a cluster in a container: no node can join it')
    },
    ...dashboardRoutes(side),
    '\\w+ /.+': ({ request, response }) => passOn(agent, request, response),
  }
}

/** The dashboard has any port in the container, and the one that the user asked for on the host. */
function dashboardRoutes({ agent, ports }: HostSide): Routes {
  let published: Promise<number> | undefined
  return {
    'POST /control/dashboard-start': async ({ request }): Promise<DashboardAddress> => {
      const { port: wanted = 0 } = (await json(request)) as { port?: number }
      if (wanted > 65_535) throw new CodedError('InvalidOption', 'Cannot start the dashboard: port must be an integer from 0 to 65535')
      const inside = await send(agent, 'POST /control/dashboard-start', { body: {}, timeoutMs: 0 }).json<DashboardAddress>()
      published ??= ports.open(wanted, String(inside.port))
      const port = await published.catch((error: unknown) => {
        published = undefined
        throw error
      })
      if (wanted && wanted !== port)
        throw new CodedError('InvalidOption', `The dashboard already runs on port ${port}. Stop it first with --stop`)
      const onHost = (url: string): string => Object.assign(new URL(url), { port }).href
      return { url: onHost(inside.url), port, singleUseUrl: onHost(inside.singleUseUrl) }
    },
    'POST /control/dashboard-stop': async () => {
      const closing = published
      published = undefined
      if (closing) ports.close(await closing)
      return send(agent, 'POST /control/dashboard-stop', { body: {}, timeoutMs: 0 }).json()
    },
  }
}

async function passOn(socketPath: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const outgoing = httpRequest({ socketPath, method: request.method, path: request.url })
  // The agent cancels a chaos run, a trace or a pull when its client disconnects.
  response.once('close', () => outgoing.destroy())
  request.pipe(outgoing.on('error', () => {}))
  const [incoming] = (await once(outgoing, 'response').catch((cause: unknown) => {
    throw new CodedError('NotRunning', "Cannot reach the cluster's container", { cause })
  })) as [IncomingMessage]
  response.writeHead(incoming.statusCode ?? 500, { 'content-type': incoming.headers['content-type'] }).flushHeaders()
  await pipeline(incoming, response)
}
