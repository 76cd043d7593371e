/** Listens on the host's ports and forwards their connections into the container in which the cluster runs. */

import { once } from 'node:events'
import { type AddressInfo, createServer, isIPv6, type Server, type Socket } from 'node:net'
import { CodedError } from '../../base/errors.js'
import type { PublishedPort } from '../../base/node-mappings.js'
import { clusterSideOf } from '../../cluster/config/published-ports.js'

/**
 * Returns the option `publish` for the cluster inside the container. The agent, which is the container's main process, reaches most ports
 * on the container's loopback. A port of a named node is not there, so the cluster must publish it. A published port number is no longer
 * served on the loopback, so all other entries with that number must be published too.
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

  /** Listens on `wanted`, or on a free port for 0, and resolves with the port. `target` defaults to that port. Throws 'ListenFailed'. */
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

  /** Listens on each host port. Resolves with the ports, with each host port 0 replaced by the chosen one. Throws 'ListenFailed'. */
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
