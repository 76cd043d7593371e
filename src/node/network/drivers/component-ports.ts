/** The ports that the kubelet and kube-proxy have on every node. */

import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { connect, type Socket } from 'node:net'
import { kubeletPortSource } from '../../../base/pod-route.js'
import type { Address } from '../protocol.js'
import { namespaceSockets } from './namespace-sockets.js'
import { type Relay, splice } from './relay.js'

export interface ComponentPortsOptions {
  readonly namespace: string
  readonly nodeIp: string
  readonly apiServers: readonly Address[]
  /** Whether the node's latest rules were applied, and when rules last were. */
  proxyHealth(): { readonly healthy: boolean; readonly lastUpdated?: Date }
}

export async function openComponentPorts(options: ComponentPortsOptions): Promise<Relay> {
  const http = proxyStatusServer(options)
  const toStatus = (socket: Socket) => void http.emit('connection', socket)
  // A helper of its own, so that none stays in memory for a node without pods.
  const sockets = namespaceSockets(options.namespace)
  const listen = async (host: string, port: number, accept: (socket: Socket) => void) =>
    (await sockets.listen({ host, port })).on('connection', accept)
  const listeners = await Promise.all([
    listen('0.0.0.0', 10250, (client) => void relayToApiServer(client, options)),
    listen('0.0.0.0', 10256, toStatus),
    listen('127.0.0.1', 10249, toStatus),
  ]).finally(() => sockets.close())
  return {
    close() {
      for (const listener of listeners) listener.close()
    },
  }
}

/** An API server terminates TLS and checks credentials for the kubelet (apiserver/routes/kubelet-port.ts). */
async function relayToApiServer(client: Socket, { apiServers, nodeIp }: ComponentPortsOptions): Promise<void> {
  client.setNoDelay(true).on('error', () => {})
  for (const { host, port } of apiServers) {
    const server = connect({ host, port, localAddress: kubeletPortSource(nodeIp), family: 4, noDelay: true })
    if (await once(server, 'connect').catch(() => false)) return splice(client, server)
  }
  client.destroy()
}

function proxyStatusServer({ proxyHealth }: ComponentPortsOptions): Server {
  return createServer(({ url = '' }, response) => {
    const [path] = url.split('?')
    if (path === '/proxyMode') return void response.end('nftables')
    if (path !== '/healthz' && path !== '/livez') return void response.writeHead(404).end('404 page not found\n')
    const health = proxyHealth()
    response.writeHead(health.healthy ? 200 : 503, { 'content-type': 'application/json' })
    response.end(JSON.stringify({ ...health, currentTime: new Date() }))
  }).setTimeout(10_000)
}
