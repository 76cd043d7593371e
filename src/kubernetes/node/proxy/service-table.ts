/** Turns Services and EndpointSlices into one node's nftables table. The semantics are kube-proxy's. Pure. */

import { memoized } from '../../../base/memo.js'
import { loadBalancerHostPort } from '../../api/meta/host-ports.js'
import type { Service, ServicePort } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import type { Target } from '../network/forward.js'
import { canonicalCidr, canonicalIPv4 } from '../network/ipam.js'
import { markForMasquerade, type NftChain, type NftTable, protocolNumber } from '../network/nftables.js'
import type { HealthCheck, NodeAddresses, PortClaim, ServiceRules } from '../network/protocol.js'
import { affinitySecondsOf, loadBalancerIPs, proxiedServices, serviceKey, targetsOf } from './endpoints.js'

export interface ServiceInput {
  readonly node: NodeAddresses
  /** The node's topology.kubernetes.io/zone label. */
  readonly zone: string | undefined
  readonly services: readonly Service[]
  readonly slices: readonly EndpointSlice[]
  /** On a real host NodePorts are not served on 127.0.0.1, which would need route_localnet. */
  readonly onHost?: boolean
}

/** One port of one Service. */
interface Frontend {
  readonly service: Service
  readonly port: ServicePort
  readonly clusterIP: string
  readonly protocol: number
  /** Part of the names of its chains and sets. */
  readonly id: string
  /** Endpoints for the traffic policies Cluster and Local. */
  readonly cluster: readonly Target[]
  readonly local: readonly Target[]
  readonly serving: readonly Target[]
}

/** All addresses of a port share one list. */
const addressesOf = memoized((targets: readonly Target[]): string[] => targets.map(({ ip, port }) => `${ip}:${port}`))

const loopback = '127.0.0.1'
const destination = 'ip daddr . meta l4proto . th dport'
const verdictMap = 'ipv4_addr . inet_proto . inet_service : verdict'

function baseChains(nodeIp: string): Record<string, NftChain> {
  const translate = [`${destination} vmap @frontends`]
  // A new connection that still has a Service's address after NAT found no endpoint.
  const untranslated = [`ct state new ${destination} vmap @no-endpoints`, 'ct state new ip daddr @cluster-ips goto refuse']
  return {
    refuse: { rules: ['meta l4proto 6 reject with tcp reset', 'reject'] },
    'nat-prerouting': { hook: 'nat hook prerouting priority -100', rules: translate },
    'nat-output': { hook: 'nat hook output priority -100', rules: translate },
    // A pod that reaches itself through a Service must send its replies through the node.
    'nat-postrouting': {
      hook: 'nat hook postrouting priority 90',
      rules: [`ct status dnat ip saddr . ip daddr @hairpins snat to ${nodeIp}`],
    },
    'filter-input': { hook: 'filter hook input priority -10', rules: untranslated },
    'filter-output': { hook: 'filter hook output priority -10', rules: untranslated },
    // An invalid packet is not translated, and would make its receiver reset the connection.
    'filter-forward': { hook: 'filter hook forward priority -10', rules: ['ct state invalid drop', ...untranslated] },
  }
}

export function serviceRules({ node, zone, services, slices, onHost }: ServiceInput): ServiceRules {
  const builder = new TableBuilder(node, onHost ? [node.ip] : [node.ip, loopback])
  const healthChecks: HealthCheck[] = []
  for (const { service, slices: own } of proxiedServices(services, slices)) {
    const { clusterIP: address = '', ports = [], healthCheckNodePort } = service.spec ?? {}
    const clusterIP = canonicalIPv4(address)
    if (!clusterIP) continue
    const readyHere = new Set<string>()
    for (const port of ports) {
      const { near, on, serving, ready } = targetsOf(own, port.name ?? '', port.protocol ?? 'TCP')
      const protocol = protocolNumber(port.protocol)
      const id = `${clusterIP}-${protocol}-${port.port}`
      builder.add({ service, port, clusterIP, protocol, id, cluster: near(node.name, zone), local: on(node.name), serving })
      for (const target of ready) if (target.node === node.name) readyHere.add(target.ip)
    }
    const { namespace = '', name } = service.metadata
    if (healthCheckNodePort) healthChecks.push({ port: healthCheckNodePort, namespace, name, localEndpoints: readyHere.size })
  }
  builder.finish()
  return { table: builder.table, udp: builder.udp, published: builder.published, healthChecks }
}

class TableBuilder {
  readonly table: NftTable
  readonly udp: Record<string, readonly string[]> = {}
  readonly published: PortClaim[] = []
  readonly #node: NodeAddresses
  readonly #nodePortIPs: readonly string[]
  readonly #frontends: Record<string, string> = {}
  readonly #noEndpoints: Record<string, string> = {}
  readonly #clusterIPs: Record<string, string> = {}
  readonly #hairpins: Record<string, string> = {}
  readonly #fallbacks: (() => void)[] = []

  constructor(node: NodeAddresses, nodePortIPs: readonly string[]) {
    this.#nodePortIPs = nodePortIPs
    this.#node = node
    this.table = {
      chains: baseChains(node.ip),
      sets: {
        frontends: { type: verdictMap, elements: this.#frontends },
        'no-endpoints': { type: verdictMap, elements: this.#noEndpoints },
        'cluster-ips': { type: 'ipv4_addr', elements: this.#clusterIPs },
        hairpins: { type: 'ipv4_addr . ipv4_addr', elements: this.#hairpins },
      },
    }
  }

  add(frontend: Frontend): void {
    const { service, port, clusterIP } = frontend
    this.#clusterIPs[clusterIP] = ''
    for (const { ip, node } of frontend.serving) if (node === this.#node.name || !node) this.#hairpins[`${ip} . ${ip}`] = ''
    const policy = service.spec?.internalTrafficPolicy === 'Local' ? 'local' : 'cluster'
    this.#route(frontend, clusterIP, port.port, this.#balancer(frontend, policy), frontend[policy])
    this.#addExternal(frontend)
  }

  /** Pods also reach a load balancer on the Service's own port when the host's port differs, unless another Service has that port. */
  finish(): void {
    for (const add of this.#fallbacks) add()
  }

  #addExternal(frontend: Frontend): void {
    const { service, port } = frontend
    const ipv4 = (addresses: readonly string[] = []) => addresses.flatMap((address) => canonicalIPv4(address) ?? [])
    const externalIPs = ipv4(service.spec?.externalIPs)
    const balancerIPs = ipv4(loadBalancerIPs(service))
    if (!port.nodePort && externalIPs.length + balancerIPs.length === 0) return
    const policy = service.spec?.externalTrafficPolicy === 'Local' ? 'local' : 'cluster'
    const targets = frontend[policy]
    const cluster = this.#balancer(frontend, 'cluster')
    const masqueraded = `${markForMasquerade} goto ${cluster}`
    // Clients on this node are not external: the Local policy does not apply to them.
    const local = () => [
      `ip saddr ${this.#node.podCidr} goto ${cluster}`,
      `fib saddr type local ${masqueraded}`,
      `goto ${this.#balancer(frontend, 'local')}`,
    ]
    const chain = `external-${frontend.id}`
    this.table.chains[chain] = { rules: policy === 'local' ? local() : [masqueraded] }

    for (const ip of externalIPs) this.#route(frontend, ip, port.port, chain, targets)
    const hostPort = loadBalancerHostPort(service, port.port)
    const guarded = balancerIPs.length > 0 ? this.#firewall(frontend, chain) : chain
    for (const ip of balancerIPs) {
      // Services that share a loopback address differ in their host ports.
      const at = ip.startsWith('127.') ? (hostPort ?? port.port) : port.port
      this.#route(frontend, ip, at, guarded, targets)
      if (at !== port.port) this.#fallbacks.push(() => this.#route(frontend, ip, port.port, guarded, targets))
      if (ip.startsWith('127.') && hostPort && targets.length > 0)
        this.#publish(frontend, { host: ip, port: at, servicePort: port.port, target: { node: this.#node.name, host: ip, port: at } })
    }
    if (!port.nodePort) return
    for (const ip of this.#nodePortIPs) this.#route(frontend, ip, port.nodePort, chain, targets)
    if (targets.length > 0)
      this.#publish(frontend, { host: loopback, port: port.nodePort, target: { host: this.#node.ip, port: port.nodePort } })
  }

  #publish({ service, port: { protocol = 'TCP' } }: Frontend, claim: Omit<PortClaim, 'protocol' | 'node' | 'object'>): void {
    if (protocol === 'TCP' || protocol === 'UDP')
      this.published.push({ ...claim, protocol, node: this.#node.name, object: serviceKey(service) })
  }

  /** Puts loadBalancerSourceRanges in front of a chain. */
  #firewall({ service, id }: Frontend, next: string): string {
    const ranges = service.spec?.loadBalancerSourceRanges ?? []
    if (ranges.length === 0) return next
    const allowed = ranges.flatMap((range) => canonicalCidr(range.trim()) ?? [])
    this.table.chains[`firewall-${id}`] = { rules: [...allowed.map((range) => `ip saddr ${range} goto ${next}`), 'drop'] }
    return `firewall-${id}`
  }

  /** An address that two Services claim goes to the one whose cluster IP it is, or else to the first. */
  #route(frontend: Frontend, ip: string, port: number, chain: string, targets: readonly Target[]): void {
    const key = `${ip} . ${frontend.protocol} . ${port}`
    if (key in this.#frontends && ip !== frontend.clusterIP) return
    this.#frontends[key] = `goto ${chain}`
    if (targets.length === 0) this.#noEndpoints[key] = frontend.cluster.length > 0 ? 'drop' : 'goto refuse'
    if (frontend.port.protocol === 'UDP') this.udp[`${ip}:${port}`] = addressesOf(frontend.serving)
  }

  /** The chain that picks an endpoint: the first of n with probability 1/n, the next with 1/(n-1), and so on. */
  #balancer(frontend: Frontend, policy: 'cluster' | 'local'): string {
    const targets = frontend[policy]
    const seconds = affinitySecondsOf(frontend.service)
    const returning: string[] = []
    const picks = targets.map(({ ip, port }, i) => {
      const pick = i < targets.length - 1 ? `numgen random mod ${targets.length - i} == 0 ` : ''
      const translate = `meta l4proto ${frontend.protocol} dnat to ${ip}:${port}`
      if (!seconds) return pick + translate
      const clients = `affinity-${frontend.id}-${ip}-${port}-${seconds}`
      this.table.sets[clients] = { type: `ipv4_addr; flags dynamic,timeout; timeout ${seconds}s`, elements: {} }
      const sticky = `update @${clients} { ip saddr } ${translate}`
      returning.push(`ip saddr @${clients} ${sticky}`)
      return pick + sticky
    })
    const name = `${policy}-${frontend.id}`
    this.table.chains[name] = { rules: [...returning, ...picks] }
    return name
  }
}
