/** How components on the host open TCP connections, given that pod addresses may not exist in the host's network. */

import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { engineHostNames, hostName, routerAddresses } from '../../../base/cluster-names.js'
import { keepAlive } from '../../../base/keep-alive.js'
import type { PodRoute } from '../../../base/pod-route.js'
import { contains, ipv4Range } from '../ipam.js'
import type { Address } from '../protocol.js'
import { dialPodNetwork } from './client.js'
import { findEngineHost, isOwnContainer } from './engine-host.js'
import { openPortMap } from './port-map.js'

/** The signal cancels only the attempt. The caller closes the socket. */
export type Dial = (address: Address, signal?: AbortSignal) => Promise<Socket>

export const dialHost: Dial = async ({ host, port }, signal) => {
  const socket = keepAlive(connect({ host, port, noDelay: true })).on('error', () => {})
  try {
    await once(socket, 'connect', signal ? { signal } : {})
    return socket
  } catch (error) {
    socket.destroy()
    throw error
  }
}

/** Dials on the host, through the port map if there is one. */
export function loopbackDialer(portMap: string | undefined): Dial {
  const ports = openPortMap(portMap)
  return (address, signal) => dialHost(ports.resolve('TCP', address), signal)
}

/** Dials from a node's namespace, as its kubelet does. Names are resolved on the host. */
export function nodeDialer(socket: string, node: string): Dial {
  return async ({ host, port }, signal) => dialPodNetwork(socket, { node, host: (await lookup(host, 4)).address, port }, signal)
}

/** Dials pods by their route, if they need one. The names that pods have for the user's machine work here too. */
export function controlPlaneDialer(route?: PodRoute): Dial {
  const hasRouter = route !== undefined && 'socket' in route
  const dial = hasRouter ? podNetworkDialer(route) : loopbackDialer(route?.portMap)
  return async ({ host, port }, signal) => dial({ host: (await machineAddress(host, hasRouter)) ?? host, port }, signal)
}

async function machineAddress(host: string, hasRouter: boolean): Promise<string | undefined> {
  const name = host.toLowerCase().replace(/\.$/, '')
  const isEngineHost = engineHostNames.some((one) => one === name)
  if (name !== hostName && !isEngineHost) return undefined
  // From a container, the router knows which ports are relayed to the user's loopback.
  if (isOwnContainer() && hasRouter) return routerAddresses.host
  return ((isEngineHost || isOwnContainer()) && (await findEngineHost())) || 'localhost'
}

/** Dials the cluster's ranges in the pod network, and every other address on the host. */
function podNetworkDialer(route: Extract<PodRoute, { socket: string }>): Dial {
  const { socket, ranges } = route
  const cidrs = ranges.map(ipv4Range)
  return async ({ host, port }, signal) => {
    const inside = (await lookup(host, { all: true })).find(({ address }) => cidrs.some((cidr) => contains(cidr, address)))
    return inside ? dialPodNetwork(socket, { host: inside.address, port }, signal) : dialHost({ host, port }, signal)
  }
}
