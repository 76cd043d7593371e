/** Leads pods to the ingress add-on, which listens on the host's loopback: from its address in the router, and from every node's. */
import { ingressRelaySource, routerAddresses } from '../../../../base/cluster-names.js'
import type { IngressPort } from '../protocol.js'
import { batched, tableWriter } from './commands.js'
import type { NodeNetwork } from './node-network.js'
import { hostSockets, type Relay, type RelayTarget, relayTcp } from './relay.js'
import type { Router } from './router.js'

export interface IngressPortsOptions {
  readonly router: Router
  nodes(): readonly NodeNetwork[]
  hasHostNetworkPods(node: string): boolean
}

export class IngressPorts {
  readonly #options: IngressPortsOptions
  /** The open relays of the router and of each node, and the ports that they were opened for. */
  readonly #open = new Map<Router | NodeNetwork, { readonly ports: string; readonly relays: Relay[] }>()
  /** Clients' addresses, by the source port of the relay's connection to the add-on. */
  readonly #clients = new Map<number, string>()
  #ports: readonly IngressPort[] = []

  constructor(options: IngressPortsOptions) {
    this.#options = options
  }

  set(ports: readonly IngressPort[]): Promise<void> {
    this.#ports = ports
    return this.sync()
  }

  /** Brings the router and every node up to date. */
  readonly sync = batched<void, void>(async () => {
    const { router, nodes } = this.#options
    const ports = this.#ports
    await this.#replace(router, ports, (relays) => this.#openRouter(ports, relays))
    for (const node of nodes()) await this.#replace(node, ports, (relays) => this.#openNode(node, ports, relays))
  })

  serves(port: number): boolean {
    return this.#ports.some((one) => one.port === port)
  }

  servesOnHost(port: number): boolean {
    return this.#ports.some(({ hostPort }) => hostPort === port)
  }

  /** Empty if there is no such connection. */
  clientOf(sourcePort: number): string {
    return this.#clients.get(sourcePort) ?? ''
  }

  close(): void {
    for (const { relays } of this.#open.values()) for (const relay of relays) relay.close()
    this.#open.clear()
  }

  async #replace(owner: Router | NodeNetwork, wanted: readonly IngressPort[], open: (relays: Relay[]) => Promise<void>): Promise<void> {
    const before = this.#open.get(owner) ?? { ports: '[]', relays: [] }
    const ports = JSON.stringify(wanted)
    if (before.ports === ports) return
    for (const relay of before.relays) relay.close()
    const relays: Relay[] = []
    // After a failure, the next call closes what was opened and tries again.
    this.#open.set(owner, { ports: '', relays })
    await open(relays)
    this.#open.set(owner, { ports, relays })
  }

  async #openRouter(ports: readonly IngressPort[], relays: Relay[]): Promise<void> {
    const host = routerAddresses.ingress
    for (const { port, hostPort } of ports)
      relays.push(await relayTcp(this.#options.router.sockets, { host, port }, (client) => this.#toIngress(client.host, hostPort)))
  }

  /** The relays use other ports than the ingress, so that hostNetwork pods can still bind those. hostPorts are translated earlier. */
  async #openNode(node: NodeNetwork, ports: readonly IngressPort[], relays: Relay[]): Promise<void> {
    const { ip } = node.addresses
    const rules: string[] = []
    for (const one of ports) {
      const relay = await relayTcp(node.sockets, { host: ip, port: 0 }, (client) => this.#fromNode(node, client.host, one))
      relays.push(relay)
      rules.push(`ip saddr != ${this.#options.router.gateway} ip daddr ${ip} tcp dport ${one.port} dnat to ${ip}:${relay.port}`)
    }
    await tableWriter(
      node.namespace,
      'ingress',
    )({ sets: {}, chains: { 'nat-prerouting': { hook: 'nat hook prerouting priority -80', rules } } })
  }

  /** A hostNetwork pod that listens on the port comes before the ingress. */
  #fromNode({ addresses, sockets }: NodeNetwork, client: string, { port, hostPort }: IngressPort): RelayTarget | undefined {
    const ingress = this.#toIngress(client, hostPort)
    if (!ingress || !this.#options.hasHostNetworkPods(addresses.name)) return ingress
    const connect: RelayTarget['sockets']['connect'] = (...target) =>
      sockets.connect({ host: addresses.ip, port }).catch(() => ingress.sockets.connect(...target))
    return { ...ingress, sockets: { ...hostSockets, connect } }
  }

  #toIngress(client: string, port: number): RelayTarget | undefined {
    // The router connects for the ingress, which would call itself without end.
    if (client === routerAddresses.ingress) return undefined
    const connect: RelayTarget['sockets']['connect'] = async (address) => {
      const socket = await hostSockets.connect(address, ingressRelaySource)
      const { localPort = 0 } = socket
      this.#clients.set(localPort, client)
      return socket.once('close', () => this.#clients.get(localPort) === client && this.#clients.delete(localPort))
    }
    return { sockets: { ...hostSockets, connect }, address: { host: '127.0.0.1', port } }
  }
}
