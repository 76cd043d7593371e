/** The command socket of a cluster in a container. The host's process handles what concerns the host, and passes on the rest. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { CodedError } from '../../base/errors.js'
import { sendRequest } from '../../base/machine/http-request.js'
import { call } from '../local-clusters/socket/call.js'
import type { DashboardMethods } from '../local-clusters/socket/dashboard.js'
import { methodRoutes, type Routes, untilClosed } from '../local-clusters/socket/handler.js'
import type { ClusterStatus } from '../local-clusters/socket/status.js'
import type { HostPorts } from './ports.js'

export interface HostSide {
  /** A socket of the host that leads to the agent's routes. */
  readonly agent: string
  readonly ports: HostPorts
  /** Replaces the container's paths and process in the result of process.status. */
  readonly status: Partial<ClusterStatus>
}

/** The command has its own timeout. */
const noLimit = { timeoutMs: 0 }

export function containerRoutes(side: HostSide, startedAt: number): Routes {
  const { agent, status } = side
  return {
    ...methodRoutes({
      'process.status': async () => ({ ...(await call(agent, 'process.status', {}, noLimit)), ...status, startedAt }),
      'tokens.create'() {
        throw new CodedError('InvalidOption', 'Cannot use "troupe token create" on a cluster in a container: no node can join it')
      },
      ...dashboardMethods(side),
    }),
    '\\w+ /.+': ({ request, response }) => passOn(agent, request, response),
  }
}

/** The dashboard has any port in the container, and the one that the user asked for on the host. */
function dashboardMethods({ agent, ports }: HostSide): DashboardMethods {
  let published: Promise<number> | undefined
  return {
    async 'dashboard.start'({ port: wanted = 0 }) {
      if (wanted > 65_535) throw new CodedError('InvalidOption', 'Cannot start the dashboard: port must be an integer from 0 to 65535')
      const inside = await call(agent, 'dashboard.start', {}, noLimit)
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
    async 'dashboard.stop'() {
      const closing = published
      published = undefined
      if (closing) ports.close(await closing)
      await call(agent, 'dashboard.stop', {}, noLimit)
    },
  }
}

async function passOn(socketPath: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
  // The agent ends a session or a pull when its client disconnects.
  const { signal } = untilClosed(response)
  const incoming = await sendRequest({ socketPath, method: request.method, path: request.url, body: request, signal }).catch(
    (cause: unknown) => {
      throw new CodedError('NotRunning', "Cannot reach the cluster's container", { cause })
    },
  )
  response.writeHead(incoming.statusCode ?? 500, { 'content-type': incoming.headers['content-type'] ?? 'application/json' }).flushHeaders()
  await pipeline(incoming, response)
}
