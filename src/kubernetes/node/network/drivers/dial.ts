/** How components on the host open TCP connections, given that pod addresses may not exist in the host's network. */

import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { connect, type LookupFunction, type Socket } from 'node:net'
import { engineHostNames, hostName, routerAddresses } from '../../../../base/cluster-names.js'
import { keepAlive } from '../../../../base/keep-alive.js'
import { closedEngineHost, findEngineHost, isOwnContainer } from '../../../../base/machine/engine-host.js'
import { hostOnlyError, isHostOnly, outsideLookup } from '../../../../base/machine/host-only.js'
import type { PodNetworkRoute, PodRoute } from '../../../../base/pod-route.js'
import { contains, ipv4Range } from '../ipam.js'
import type { Address } from '../protocol.js'
import { dialPodNetwork } from './client.js'
import { openPortMap } from './port-map.js'

/** The signal cancels only the attempt. The caller closes the socket. */
export type Dial = (address: Address, signal?: AbortSignal) => Promise<Socket>

export const dialHost: Dial = (address, signal) => connectOnHost(address, signal)

async function connectOnHost({ host, port }: Address, signal?: AbortSignal, resolve?: LookupFunction): Promise<Socket> {
  const socket = keepAlive(connect({ host, port, noDelay: true, ...(resolve && { lookup: resolve }) })).on('error', () => {})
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

/**
 * Dials the servers that an administrator has configured, such as webhooks, so it reaches the host's loopback. It dials pods by their route,
 * if they need one. The names that pods have for the user's machine work here too.
 */
export function controlPlaneDialer(route?: PodRoute): Dial {
  const hasRouter = route !== undefined && 'socket' in route
  const dial = hasRouter ? podNetworkDialer(route, dialHost) : loopbackDialer(route?.portMap)
  return async ({ host, port }, signal) => dial({ host: (await machineAddress(host, hasRouter)) ?? host, port }, signal)
}

/**
 * Dials an address that a pod may have chosen, such as an Ingress's backend or a Node's address. With a pod network, it reaches no more of
 * the host than a pod does. Other runtimes do not keep pods from the host.
 */
export function workloadDialer(route?: PodRoute): Dial {
  if (route === undefined || !('socket' in route)) return controlPlaneDialer(route)
  const { socket, hostLoopbackPorts = [] } = route
  const dial = podNetworkDialer(route, async ({ host, port }, signal) => {
    const isNamedPort = hostLoopbackPorts.includes(port) && (await isLoopbackName(host))
    if (isNamedPort) return dialPodNetwork(socket, { host: routerAddresses.host, port }, signal)
    const engineHost = await closedEngineHost()
    if (isHostOnly(host, engineHost)) throw hostOnlyError(host, port)
    return connectOnHost({ host, port }, signal, outsideLookup(port, engineHost))
  })
  return ({ host, port }, signal) => dial({ host: routerAddressOf(host) ?? host, port }, signal)
}

/** Whether the name or address means the host's 127.0.0.1 or ::1, which is where --host-loopback-port leads. */
async function isLoopbackName(host: string): Promise<boolean> {
  return (await lookup(host, { all: true })).some(({ address }) => ['127.0.0.1', '::1'].includes(address))
}

/** The address that pods get for a name of the user's machine. Undefined for any other name. */
function routerAddressOf(host: string): string | undefined {
  const name = host.toLowerCase().replace(/\.$/, '')
  if (name === hostName) return routerAddresses.host
  return engineHostNames.some((one) => one === name) ? routerAddresses.engineHost : undefined
}

async function machineAddress(host: string, hasRouter: boolean): Promise<string | undefined> {
  const inRouter = routerAddressOf(host)
  if (inRouter === undefined) return undefined
  const isEngineHost = inRouter === routerAddresses.engineHost
  // From a container, the router knows which ports are relayed to the user's loopback.
  if (isOwnContainer() && hasRouter) return routerAddresses.host
  return ((isEngineHost || isOwnContainer()) && (await findEngineHost())) || 'localhost'
}

/** Dials the cluster's ranges in the pod network, and every other address with `dialOther`. */
function podNetworkDialer({ socket, ranges }: PodNetworkRoute, dialOther: Dial): Dial {
  const cidrs = ranges.map(ipv4Range)
  return async ({ host, port }, signal) => {
    const inside = (await lookup(host, { all: true })).find(({ address }) => cidrs.some((cidr) => contains(cidr, address)))
    return inside ? dialPodNetwork(socket, { host: inside.address, port }, signal) : dialOther({ host, port }, signal)
  }
}
