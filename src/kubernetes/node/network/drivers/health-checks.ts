/** Serves the healthCheckNodePorts of one node: 200 if the Service has ready endpoints there, otherwise 503. */
import { createServer } from 'node:http'
import type { Server } from 'node:net'
import { messageOf } from '../../../../base/errors.js'
import type { BindFailure, HealthCheck } from '../protocol.js'
import type { NamespaceSockets } from './namespace-sockets.js'

/** Returns the function that replaces the checks. Calls must not overlap. */
export function healthCheckServer(sockets: Pick<NamespaceSockets, 'listen'>): (checks: readonly HealthCheck[]) => Promise<BindFailure[]> {
  const listeners = new Map<number, Server>()
  let current: readonly HealthCheck[] = []
  const http = createServer(({ socket }, response) => {
    const { namespace, name, localEndpoints = 0 } = current.find(({ port }) => port === socket.localPort) ?? {}
    response.writeHead(localEndpoints > 0 ? 200 : 503, {
      'content-type': 'application/json',
      'x-load-balancing-endpoint-weight': localEndpoints,
    })
    response.end(JSON.stringify({ service: { namespace, name }, localEndpoints, serviceProxyHealthy: true }))
  }).setTimeout(10_000)
  return async (checks) => {
    current = checks
    for (const [port, listener] of listeners) if (!checks.some((check) => check.port === port) && listeners.delete(port)) listener.close()
    const failures: BindFailure[] = []
    for (const { port, namespace, name } of checks.filter((check) => !listeners.has(check.port)))
      try {
        const listener = await sockets.listen({ host: '0.0.0.0', port })
        listener.on('connection', (socket) => http.emit('connection', socket))
        listeners.set(port, listener)
      } catch (error) {
        failures.push({ object: `${namespace}/${name}`, address: `TCP/0.0.0.0:${port}`, message: messageOf(error) })
      }
    return failures
  }
}
