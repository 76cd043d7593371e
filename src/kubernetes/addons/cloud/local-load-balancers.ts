/** Chooses loopback addresses and ports that this user can listen on. The nodes' proxies listen there and carry the traffic. */

import type { Random } from '../../../base/random.js'
import { hostPortsOf } from '../../api/meta/host-ports.js'
import type { Service } from '../../api/types/core-v1.js'
import { formatIp, parseIp } from '../../api/validation/ip.js'
import { keyOf } from '../../client/resources.js'
import { hasLocalAddress, isLocalAddress } from './markers.js'
import type { LoadBalancer, LoadBalancers, Notify } from './provider.js'

/** Tries to listen on an address. Resolves with the system's error code, or undefined if it can. */
export type ProbePort = (protocol: string, ip: string, port: number) => Promise<string | undefined>

interface Allocation {
  readonly ip: string
  /** By Service port. TCP and UDP ports of one number share a host port. */
  readonly ports: Map<number, { readonly host: number; readonly protocols: readonly string[] }>
}

/** Port 80 becomes 20080. Pods of the process runtime and port-forwards often need 8080. */
const privilegedOffset = 20_000
const portAttempts = 200

function protocolsByPort({ spec }: Service): Map<number, string[]> {
  const byPort = new Map<number, string[]>()
  for (const { port, protocol = 'TCP' } of spec?.ports ?? []) byPort.set(port, [...(byPort.get(port) ?? []), protocol])
  return byPort
}

export class LocalLoadBalancers implements LoadBalancers {
  readonly #probe: ProbePort
  readonly #random: Random
  readonly #allocations = new Map<string, Allocation>()

  constructor(probe: ProbePort, random: Random) {
    this.#probe = probe
    this.#random = random
  }

  owns(service: Service): boolean {
    return !service.status?.loadBalancer?.ingress?.length || hasLocalAddress(service)
  }

  adopt(service: Service): void {
    const ip = service.status?.loadBalancer?.ingress?.[0]?.ip
    if (!ip || !hasLocalAddress(service)) return
    const moved = hostPortsOf(service)
    const ports = [...protocolsByPort(service)].map(([port, protocols]) => [port, { host: moved.get(port) ?? port, protocols }] as const)
    this.#allocations.set(keyOf(service), { ip, ports: new Map(ports) })
  }

  async ensure(service: Service, notify: Notify): Promise<LoadBalancer> {
    if (service.spec?.ports?.some(({ protocol }) => protocol === 'SCTP')) throw new Error('SCTP ports are not supported')
    const key = keyOf(service)
    // A reset to a checkpoint can bring back a Service with its address.
    if (!this.#allocations.has(key)) this.adopt(service)
    const before = this.#allocations.get(key)
    const ip = await this.#chooseAddress(service.spec?.loadBalancerIP, before?.ip)
    const allocation: Allocation = { ip, ports: new Map() }
    this.#allocations.set(key, allocation)
    const wanted = protocolsByPort(service)
    for (const [port, protocols] of wanted) {
      const host = before?.ip === ip ? before.ports.get(port)?.host : undefined
      // The port is in use by our own proxy. It is given up only if the cluster now runs as a user who may not bind it.
      if (host && (await this.#probe('TCP', ip, host)) !== 'EACCES') allocation.ports.set(port, { host, protocols })
    }
    for (const [port, protocols] of wanted)
      if (!allocation.ports.has(port)) allocation.ports.set(port, { host: await this.#choosePort(ip, port, wanted, notify), protocols })
    const moved = [...allocation.ports].filter(([port, { host }]) => port !== host).sort(([a], [b]) => a - b)
    return { ip, hostPorts: new Map(moved.map(([port, { host }]) => [port, host])) }
  }

  has(key: string): boolean {
    return this.#allocations.has(key)
  }

  async delete(key: string): Promise<void> {
    this.#allocations.delete(key)
  }

  async #chooseAddress(requested: string | undefined, current: string | undefined): Promise<string> {
    const parsed = parseIp(requested ?? '')
    if (requested && !(parsed && formatIp(parsed) === requested && isLocalAddress(requested)))
      throw new Error(`spec.loadBalancerIP must be 127.0.0.1 or in 127.254.0.0/16, not ${JSON.stringify(requested)}`)
    const ip = requested || current || this.#freeAddress()
    if ((await this.#probe('TCP', ip, 0)) !== 'EADDRNOTAVAIL') return ip
    if (requested) throw new Error(`this host does not have the address ${requested} of spec.loadBalancerIP`)
    return '127.0.0.1'
  }

  /** The search starts at random, because all clusters of a machine share the range. */
  #freeAddress(): string {
    const taken = new Set([...this.#allocations.values()].map(({ ip }) => ip))
    const size = 256 * 254
    const start = Math.floor(this.#random.between(0, size))
    for (let index = start; index < start + size; index++) {
      const ip = `127.254.${Math.floor(index / 254) % 256}.${1 + (index % 254)}`
      if (!taken.has(ip)) return ip
    }
    throw new Error('127.254.0.0/16 has no free address')
  }

  async #choosePort(ip: string, port: number, wanted: ReadonlyMap<number, string[]>, notify: Notify): Promise<number> {
    const protocols = wanted.get(port) ?? []
    const obstacle = await this.#obstacle(ip, port, protocols)
    if (!obstacle) return port
    const first = port < 1024 ? port + privilegedOffset : port + 1
    for (let host = first; host < Math.min(first + portAttempts, 65_536); host++) {
      if (wanted.has(host) || (await this.#obstacle(ip, host, protocols))) continue
      if (obstacle === 'EACCES') notify('Normal', 'PortRemapped', `Port ${port} needs root. Connect to ${ip}:${host} instead`)
      else notify('Warning', 'PortUnavailable', `Cannot listen on ${ip}:${port} (${obstacle}). Connect to ${ip}:${host} instead`)
      return host
    }
    throw new Error(`cannot listen on ${ip}:${port} (${obstacle}), or on a port near ${first}`)
  }

  async #obstacle(ip: string, host: number, protocols: readonly string[]): Promise<string | undefined> {
    const reserved = [...this.#allocations.values()].flatMap((other) => (other.ip === ip ? [...other.ports.values()] : []))
    for (const protocol of protocols) {
      if (reserved.some((port) => port.host === host && port.protocols.includes(protocol))) return 'EADDRINUSE'
      const code = await this.#probe(protocol, ip, host)
      if (code) return code
    }
    return undefined
  }
}
