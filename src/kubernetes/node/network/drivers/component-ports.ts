/** The ports that the kubelet and kube-proxy have on every node, and those of the control plane. */

import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { connect, type Socket } from 'node:net'
import { type Component, kubeletPortSource, metricsPortSource, metricsPorts } from '../../../../base/pod-route.js'
import type { Address } from '../protocol.js'
import { openMetricsPort, relayScrape } from './metrics-ports.js'
import { namespaceSockets } from './namespace-sockets.js'
import { type Relay, splice } from './relay.js'

export interface ComponentPortsOptions {
  readonly namespace: string
  readonly nodeIp: string
  readonly apiServers: readonly Address[]
  /** The control plane's components that have a port on this node. */
  readonly controlPlane: readonly Component[]
  /** Whether the node's latest rules were applied, and when rules last were. */
  proxyHealth(): { readonly healthy: boolean; readonly lastUpdated?: Date }
}

export async function openComponentPorts(options: ComponentPortsOptions): Promise<Relay> {
  const { nodeIp, apiServers, controlPlane } = options
  const http = proxyStatusServer(options)
  const toStatus = (socket: Socket) => void http.emit('connection', socket)
  // A helper of its own, so that none stays in memory for a node without pods.
  const sockets = namespaceSockets(options.namespace)
  const listen = async (host: string, port: number, accept: (socket: Socket) => void) =>
    (await sockets.listen({ host, port })).on('connection', accept)
  const listeners = await Promise.all([
    listen('0.0.0.0', 10250, (client) => void relayToApiServer(client, kubeletPortSource(nodeIp), apiServers)),
    listen('0.0.0.0', 10256, toStatus),
    listen('0.0.0.0', metricsPorts.proxy, toStatus),
    ...controlPlane.map((component) => {
      const port = { component, number: 1 }
      if (component === 'store') return openMetricsPort(sockets, '0.0.0.0', port, apiServers)
      return listen('0.0.0.0', metricsPorts[component], (client) => void relayToApiServer(client, metricsPortSource(port), apiServers))
    }),
  ]).finally(() => sockets.close())
  return {
    close() {
      for (const listener of listeners) listener.close()
    },
  }
}

/** An API server terminates TLS and checks credentials (apiserver/routes/kubelet-port.ts and apiserver/metrics/components.ts). */
async function relayToApiServer(client: Socket, localAddress: string, apiServers: readonly Address[]): Promise<void> {
  client.setNoDelay(true).on('error', () => {})
  for (const { host, port } of apiServers) {
    const server = connect({ host, port, localAddress, family: 4, noDelay: true })
    if (await once(server, 'connect').catch(() => false)) return splice(client, server)
  }
  client.destroy()
}

function proxyStatusServer({ proxyHealth, nodeIp, apiServers }: ComponentPortsOptions): Server {
  const port = { component: 'proxy', number: Number(nodeIp.split('.')[3]) } as const
  return createServer((request, response) => {
    const [path = ''] = (request.url ?? '').split('?')
    if (path.startsWith('/metrics') && request.socket.localPort === metricsPorts.proxy) {
      void relayScrape(request, response, port, apiServers)
      return
    }
    if (path === '/proxyMode') {
      response.end('nftables')
      return
    }
    if (path !== '/healthz' && path !== '/livez') {
      response.writeHead(404).end('404 page not found\n')
      return
    }
    const health = proxyHealth()
    response.writeHead(health.healthy ? 200 : 503, { 'content-type': 'application/json' })
    response.end(JSON.stringify({ ...health, currentTime: new Date() }))
  }).setTimeout(10_000)
}
