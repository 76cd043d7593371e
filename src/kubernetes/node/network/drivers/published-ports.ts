/** Serves the option `publish`. Its ports stay open for as long as the cluster runs, and each connection finds its own target. */
import type { Socket } from 'node:net'
import { routerAddresses } from '../../../../base/cluster-names.js'
import type { PublishedPort } from '../../../../base/node-mappings.js'
import type { DialTarget, NodeAddresses, PortClaim } from '../protocol.js'
import { type Relay, type RelayTarget, relayTcp, relayUdp, type Sockets } from './relay.js'

interface Network {
  claims(): readonly PortClaim[]
  /** Those that are powered on. */
  nodes(): readonly NodeAddresses[]
  hasHostNetworkPods(node: string): boolean
  servesIngress(port: number): boolean
  socketsFor(target: DialTarget): Sockets
}

export function openPublishedPort(published: PublishedPort, machine: Sockets, network: Network): Promise<Relay> {
  const relay = published.protocol === 'TCP' ? relayTcp : relayUdp
  return relay(machine, { host: published.address, port: published.hostPort }, (): RelayTarget | undefined => {
    const targets = targetsOf(published, network)
    const [first] = targets
    return first && { address: first, sockets: { ...network.socketsFor(first), connect: () => connectToAny(targets, network) } }
  })
}

/** In the order in which TCP tries them. UDP uses the first. */
function targetsOf({ protocol, port, node, loadBalancer }: PublishedPort, network: Network): DialTarget[] {
  const nodes = network.nodes().filter(({ name }) => name === (node ?? name))
  const claims = network.claims().filter((claim) => claim.protocol === protocol && nodes.some(({ name }) => name === claim.node))
  const balancers = claims.filter(({ servicePort, host }) => servicePort === port && host === (loadBalancer ?? host))
  const balancer = balancers.slice(0, 1).map(({ target }) => target)
  if (loadBalancer) return balancer
  const declared = claims.filter((claim) => claim.servicePort === undefined && claim.port === port)
  if (declared.length > 0) return declared.map(({ target }) => target)
  // A hostNetwork pod need not declare its ports.
  const likely = nodes.filter(({ name }) => network.hasHostNetworkPods(name))
  const undeclared = [...new Set([...likely, ...nodes])].map(({ ip }) => ({ host: ip, port }))
  if (protocol === 'UDP') return [...balancer, ...undeclared]
  const ingress = nodes.slice(0, 1).map(({ name }) => ({ node: name, host: routerAddresses.ingress, port }))
  return [...undeclared, ...(network.servesIngress(port) ? ingress : []), ...balancer]
}

async function connectToAny(targets: readonly DialTarget[], network: Network): Promise<Socket> {
  for (const target of targets) {
    const sockets = network.socketsFor(target)
    const socket = await sockets.connect(target).catch(() => undefined)
    if (socket) return socket
  }
  throw new Error('Nothing listens on the port')
}
