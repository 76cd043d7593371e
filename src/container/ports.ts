/** The ports of the host that lead into the container. */

import { once } from 'node:events'
import { type AddressInfo, createServer, isIPv6, type Server, type Socket } from 'node:net'
import { CodedError } from '../base/errors.js'
import type { PublishedPort } from '../base/node-mappings.js'
import { clusterSideOf } from '../config/published-ports.js'

/**
 * The option `publish` of the cluster inside. The agent finds most ports on the container's loopback, but not those of a named node. Once
 * the cluster publishes a port, it leaves that loopback, so the other entries for its number are needed too.
 */
export function publishedInside(ports: readonly PublishedPort[]): string[] {
  return ports.filter(({ port }) => ports.some((other) => other.node && other.port === port)).map((port) => `0:${clusterSideOf(port)}`)
}

export class HostPorts {
  readonly #servers = new Map<string, Server>()
  readonly #forward: (socket: Socket, target: string) => void

  constructor(forward: (socket: Socket, target: string) => void) {
    this.#forward = forward
  }

  /** Resolves with the port. Port 0 picks a free one, and the default target is the same port. Throws 'ListenFailed'. */
  async open(wanted: number, target?: string, host = '127.0.0.1'): Promise<number> {
    const server = createServer({ allowHalfOpen: true, noDelay: true })
    await once(server.listen({ port: wanted, host, ipv6Only: isIPv6(host) }), 'listening').catch((error: NodeJS.ErrnoException) => {
      const why = error.code === 'EADDRINUSE' ? 'the port is in use' : error.code === 'EACCES' ? 'permission denied' : error.message
      throw new CodedError('ListenFailed', `Cannot listen on ${host}:${wanted}: ${why}`)
    })
    const { port } = server.address() as AddressInfo
    // An error at accept(), such as too many open files, loses only that connection.
    server.on('connection', (socket) => this.#forward(socket, target ?? String(port))).on('error', () => {})
    this.#servers.set(`${host}:${port}`, server)
    return port
  }

  /** Resolves with the ports, and a free one in place of each 0. Throws 'ListenFailed'. */
  async publish(ports: readonly PublishedPort[]): Promise<PublishedPort[]> {
    const opened: PublishedPort[] = []
    for (const port of ports) opened.push({ ...port, hostPort: await this.open(port.hostPort, clusterSideOf(port), port.address) })
    return opened
  }

  /** Stops listening on 127.0.0.1. Open connections end when the container closes them. */
  close(port: number): void {
    this.#servers.get(`127.0.0.1:${port}`)?.close()
    this.#servers.delete(`127.0.0.1:${port}`)
  }

  closeAll(): void {
    for (const server of this.#servers.values()) server.close()
    this.#servers.clear()
  }
}
