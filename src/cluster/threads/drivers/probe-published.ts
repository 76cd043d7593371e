/** Checks that this machine can serve the option `publish`, before the runtime server listens. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { CodedError, messageOf } from '../../../base/errors.js'
import type { PublishedPort } from '../../../base/node-mappings.js'
import { clusterSideOf, hostSideOf, overlap } from '../../config/published-ports.js'
import { probePort } from './port.js'

/**
 * Checks that each host port is free, and returns the ports with each host port 0 replaced by a free one. `reserved` are the ports on
 * `host` on which the cluster's own servers will listen. Throws 'ListenFailed'.
 */
export async function probePublished(ports: readonly PublishedPort[], host: string, reserved: readonly number[]): Promise<PublishedPort[]> {
  const probed: PublishedPort[] = []
  for (const port of ports) {
    if (reserved.some((hostPort) => overlap(port, { protocol: 'TCP', address: host, hostPort })))
      throw listenFailure(port, "the cluster's API server or etcd API uses that port")
    const hostPort = await (port.protocol === 'TCP' ? probePort : probeUdpPort)(port.address, port.hostPort).catch((error: Error) => {
      throw listenFailure(port, explain(error.cause ?? error, port))
    })
    probed.push({ ...port, hostPort })
  }
  return probed
}

async function probeUdpPort(address: string, port: number): Promise<number> {
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
  try {
    await once(socket.bind(port, address), 'listening')
    return socket.address().port
  } finally {
    socket.close()
  }
}

const listenFailure = (port: PublishedPort, problem: string): CodedError =>
  new CodedError('ListenFailed', `Cannot publish port ${clusterSideOf(port)} on ${hostSideOf(port)}: ${problem}`, {
    details: { host: port.address, port: port.hostPort },
  })

function explain(error: unknown, port: PublishedPort): string {
  const flagFor = (hostPort: number): string => `--publish ${hostPort}:${clusterSideOf(port)}`
  switch ((error as NodeJS.ErrnoException).code) {
    case 'EADDRINUSE':
      return `the port is in use. Choose another, or any free one with ${flagFor(0)}`
    case 'EACCES':
      return `only root may listen on that port. Choose another, as in ${flagFor(8_000 + port.hostPort)}, or run "sudo sysctl net.ipv4.ip_unprivileged_port_start=${port.hostPort}"`
    case 'EADDRNOTAVAIL':
      return 'this machine does not have that address'
    default:
      return messageOf(error)
  }
}
