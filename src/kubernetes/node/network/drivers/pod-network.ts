/**
 * The pod network of the oci runtime. It runs in the runtime server, which has its own mount namespace and stays in the
 * host's network namespace. Traffic therefore keeps flowing while any actor is down. See ../README.md.
 */

import { EventEmitter, once } from 'node:events'
import { mkdir } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { hostName } from '../../../../base/cluster-names.js'
import type { MachineWarning } from '../../../../base/machine-warning.js'
import type { PublishedPort } from '../../../../base/node-mappings.js'
import type { SandboxConfig } from '../../runtime/runtime.js'
import { canonicalIPv4, contains, ipv4Range } from '../ipam.js'
import { isAnyAddress, podInterface } from '../node-tables.js'
import type {
  BindFailure,
  DialTarget,
  NetworkQueries,
  NetworkRequests,
  NodeAddresses,
  NodeRules,
  PodNetworkConfig,
  PolicyRules,
  PortClaim,
  PortMapping,
} from '../protocol.js'
import { type ClaimedPorts, createClaimedPorts } from './claimed-ports.js'
import { IngressPorts } from './ingress-ports.js'
import { type NamespaceSockets, namespaceSockets } from './namespace-sockets.js'
import { type NodeNetwork, openNodeNetwork } from './node-network.js'
import { type OwnLoopback, openOwnLoopback } from './own-loopback.js'
import { openPublishedPort } from './published-ports.js'
import { hostSockets, type Relay } from './relay.js'
import { openRouter, type Router } from './router.js'
import { type NetworkHandlers, serveNetwork } from './server.js'

export interface PodNetworkOptions {
  /** A private mount, where namespaces are bound. */
  readonly runDirectory: string
  readonly config: PodNetworkConfig
}

export interface AttachedPod {
  /** Path of its network namespace. */
  readonly namespace: string
  readonly detached: AbortController
  readonly config: SandboxConfig
  readonly sockets: NamespaceSockets
  mappings: readonly PortMapping[]
}

const proxyTimeoutMs = 20_000
const podHelperIdleMs = 10_000

export async function openPodNetwork({ runDirectory, config }: PodNetworkOptions): Promise<PodNetwork> {
  const directory = `${runDirectory}/netns`
  await mkdir(directory, { recursive: true })
  const loopback = config.hasOwnLoopback ? await openOwnLoopback(`${directory}/loopback`, config.apiServers) : undefined
  const network = new PodNetwork(directory, config, await openRouter(`${directory}/router`, config), loopback)
  await network.start()
  return network
}

export class PodNetwork {
  /** What does not work on this machine, for the start banner. */
  readonly warnings: MachineWarning[] = []
  readonly #directory: string
  readonly #config: PodNetworkConfig
  readonly #router: Router
  readonly #opening = new Map<string, Promise<NodeNetwork>>()
  readonly #nodes = new Map<string, NodeNetwork>()
  readonly #nodeListeners = new Set<(node: NodeNetwork) => Promise<void>>()
  readonly #policies = new Map<string, PolicyRules>()
  readonly #down = new Set<string>()
  readonly #pods = new Map<string, AttachedPod>()
  readonly #loopback: OwnLoopback | undefined
  readonly #claimed: ClaimedPorts
  readonly #published: Relay[] = []
  readonly #ingress: IngressPorts
  readonly #events = new EventEmitter().setMaxListeners(0)
  readonly #handlers: NetworkHandlers = {
    rules: (rules) => this.#setRules(rules),
    nodeDown: ({ node }) => this.#setDown(node),
    hostPorts: (params) => this.#setHostPorts(params),
    ingressPorts: ({ ports }) => this.#ingress.set(ports).then(() => []),
    ingressClient: async ({ sourcePort }) => this.#ingress.clientOf(sourcePort),
    ownLoopback: () => this.#loopback?.expose() ?? Promise.reject(new Error('The cluster publishes its ports on the host')),
    exchange: (params) => this.#exchange(params),
  }
  #server: { close(): void } | undefined

  constructor(directory: string, config: PodNetworkConfig, router: Router, loopback: OwnLoopback | undefined) {
    this.#directory = directory
    this.#config = config
    this.#router = router
    this.#loopback = loopback
    this.#claimed = createClaimedPorts((target) => this.#socketsFor(target), config.published ?? [], loopback?.sockets)
    this.#ingress = new IngressPorts({
      router,
      nodes: () => this.nodes(),
      hasHostNetworkPods: (node) => this.#hasHostNetworkPods(node),
    })
    const { egressProblem, egressTimedOut: isTimeout, hostProblem } = router
    if (egressProblem)
      this.warnings.push({ kind: 'egress', message: `Pods cannot reach addresses outside the cluster: ${egressProblem}`, isTimeout })
    if (hostProblem) this.warnings.push({ kind: 'egress', message: `Pods cannot reach ${hostName}: ${hostProblem}` })
  }

  async start(): Promise<void> {
    await Promise.all(this.#config.nodes.map((node) => this.#openNode(node)))
    for (const port of this.#config.published ?? []) this.#published.push(await this.#publish(port))
    this.#server = await serveNetwork(this.#config.socket, this.#handlers, (target) => this.dial(target))
  }

  /** Serves more requests on the network's socket. */
  handle(handlers: Readonly<Record<string, (params: never) => Promise<unknown>>>): void {
    Object.assign(this.#handlers, handlers)
  }

  findPod(uid: string): AttachedPod | undefined {
    return [...this.#pods.values()].findLast(({ config }) => config.uid === uid)
  }

  /** The pods that have a link to the node. */
  podsOn(node: string): SandboxConfig[] {
    return [...this.#pods.values()].map(({ config }) => config).filter((config) => config.node === node && !config.hostNetwork)
  }

  /** Whether a TCP port of the host leads into the cluster: a NodePort, a hostPort, a load balancer, the ingress or a published port. */
  servesOnHost(port: number): boolean {
    const isClaimed = this.#claimed.list().some((claim) => claim.protocol === 'TCP' && claim.port === port)
    const isPublished = (this.#config.published ?? []).some(({ protocol, hostPort }) => protocol === 'TCP' && hostPort === port)
    return isClaimed || isPublished || this.#ingress.servesOnHost(port)
  }

  get routerNamespace(): string {
    return this.#router.namespace
  }

  nodes(): NodeNetwork[] {
    return [...this.#nodes.values()]
  }

  /** The listener runs before the node gets its Service rules. Returns the function that removes it. */
  onNewNode(listener: (node: NodeNetwork) => Promise<void>): () => void {
    this.#nodeListeners.add(listener)
    return () => void this.#nodeListeners.delete(listener)
  }

  /** Path of the node's network namespace, which hostNetwork pods join. */
  async nodeNamespace(node: string): Promise<string> {
    return (await this.#node(node)).namespace
  }

  /** Connects a sandbox, once the NetworkPolicies that select it are in force. `pid` is a process in its network namespace. */
  async attach(sandboxId: string, config: SandboxConfig, pid: number): Promise<void> {
    const node = await this.#node(config.node)
    if (!config.hostNetwork) {
      const link = podInterface(config.uid)
      if (this.#config.hasProxies)
        await this.#awaitProxy(config.node, () => {
          const policies = this.#policies.get(config.node)
          return policies !== undefined && (!policies.namespaces.includes(config.namespace) || policies.interfaces.includes(link))
        })
      await node.connectPod(link, config.ip, pid)
    }
    const namespace = `/proc/${pid}/ns/net`
    this.#pods.set(sandboxId, {
      config,
      namespace,
      detached: new AbortController(),
      sockets: namespaceSockets(namespace, podHelperIdleMs),
      mappings: [],
    })
  }

  /** An unknown id is not an error. */
  async detach(sandboxId: string): Promise<void> {
    const pod = this.#pods.get(sandboxId)
    if (!pod) return
    this.#pods.delete(sandboxId)
    pod.detached.abort()
    pod.sockets.close()
    if (pod.mappings.length > 0) await this.#mapPorts(sandboxId, pod, [])
  }

  async dial(target: DialTarget): Promise<Socket> {
    const { sandbox, port, fromPod } = target
    if (fromPod !== undefined) {
      const source = this.findPod(fromPod)
      if (!source) throw new Error('The pod has no network namespace')
      return source.sockets.connect(target)
    }
    if (sandbox === undefined) return this.#socketsFor(target).connect(target)
    const pod = this.#pods.get(sandbox)
    if (!pod) throw new Error('The pod has no network namespace')
    if (target.host !== 'localhost') return this.dial({ node: pod.config.node, host: pod.config.ip, port })
    const connect = (host: string) => pod.sockets.connect({ host, port })
    return connect('127.0.0.1')
      .catch(() => connect('::1'))
      .catch(() => connect(pod.config.ip))
  }

  /** The namespaces themselves go away with the server's mounts. */
  async close(): Promise<void> {
    this.#server?.close()
    this.#ingress.close()
    this.#router.close()
    this.#loopback?.close()
    for (const { sockets } of this.#pods.values()) sockets.close()
    await Promise.all([this.#claimed, ...this.#published, ...this.#nodes.values()].map((part) => part.close()))
  }

  #publish(port: PublishedPort): Promise<Relay> {
    return openPublishedPort(port, this.#loopback?.sockets ?? hostSockets, {
      claims: () => this.#claimed.list(),
      nodes: () => [...this.#nodes.values()].map(({ addresses }) => addresses).filter(({ name }) => !this.#down.has(name)),
      hasHostNetworkPods: (node) => this.#hasHostNetworkPods(node),
      servesIngress: (number) => this.#ingress.serves(number),
      socketsFor: (target) => this.#socketsFor(target),
    })
  }

  #hasHostNetworkPods(node: string): boolean {
    return [...this.#pods.values()].some(({ config }) => config.node === node && config.hostNetwork)
  }

  #socketsFor({ node, host }: DialTarget): NamespaceSockets {
    // Only nodes translate Service addresses.
    const name = node ?? (contains(ipv4Range(this.#config.serviceCidr), host) ? this.#firstLiveNode() : undefined)
    return (this.#nodes.get(name ?? '') ?? this.#router).sockets
  }

  async #exchange({ host, port, datagram, timeoutMs }: NetworkQueries['exchange']): Promise<string> {
    const { sockets } = this.#nodes.get(this.#firstLiveNode() ?? '') ?? this.#router
    const socket = await sockets.bindUdp({ host: '0.0.0.0', port: 0 })
    try {
      const signal = AbortSignal.timeout(timeoutMs)
      socket.connect(port, host)
      await once(socket, 'connect', { signal })
      socket.send(Buffer.from(datagram, 'base64'))
      const [reply] = await once(socket, 'message', { signal })
      return reply.toString('base64')
    } finally {
      socket.close()
    }
  }

  #firstLiveNode(): string | undefined {
    return [...this.#config.nodes.map(({ name }) => name), ...this.#nodes.keys()].find((name) => !this.#down.has(name))
  }

  #setDown(node: string): Promise<BindFailure[]> {
    this.#down.add(node)
    return this.#claimed.set(`node/${node}`, [])
  }

  async #openNode({ name, ip, podCidr }: NodeAddresses): Promise<NodeNetwork> {
    const key = `${name} ${ip} ${podCidr}`
    const { controlPlane = [] } = this.#config
    const opening = this.#opening.get(key) ?? openNodeNetwork(this.#directory, this.#router, { name, ip, podCidr }, controlPlane)
    this.#opening.set(key, opening)
    const node = await opening.catch((error) => {
      this.#opening.delete(key)
      throw error
    })
    if (this.#nodes.get(name) === node) return node
    this.#nodes.set(name, node)
    await Promise.all([this.#ingress.sync(), ...[...this.#nodeListeners].map((listener) => listener(node))])
    return node
  }

  async #node(name: string): Promise<NodeNetwork> {
    await this.#awaitProxy(name, () => this.#nodes.has(name))
    return this.#nodes.get(name) as NodeNetwork
  }

  async #awaitProxy(node: string, isDone: () => boolean): Promise<void> {
    if (isDone()) return
    const signal = AbortSignal.timeout(proxyTimeoutMs)
    while (!isDone())
      await once(this.#events, 'rules', { signal }).catch(() => {
        throw new Error(`The proxy of node "${node}" did not apply the pod's network rules within ${proxyTimeoutMs / 1000} s`)
      })
  }

  async #setRules(rules: NodeRules): Promise<BindFailure[]> {
    const { name } = rules.node
    this.#down.delete(name)
    const failures = await (await this.#openNode(rules.node)).setRules(rules)
    this.#policies.set(name, rules.policies)
    this.#events.emit('rules')
    // The node may have been powered off while its last rules were applied.
    if (this.#down.has(name)) return failures
    return [...failures, ...(await this.#claimed.set(`node/${name}`, rules.services.published))]
  }

  async #setHostPorts({ uid, mappings }: NetworkRequests['hostPorts']): Promise<BindFailure[]> {
    const found = [...this.#pods].findLast(([, pod]) => pod.config.uid === uid)
    return found ? this.#mapPorts(...found, mappings) : []
  }

  async #mapPorts(sandboxId: string, pod: AttachedPod, mappings: readonly PortMapping[]): Promise<BindFailure[]> {
    pod.mappings = mappings
    const node = this.#nodes.get(pod.config.node) as NodeNetwork
    const neighbours = [...this.#pods.values()].filter(({ config }) => config.node === pod.config.node && !config.hostNetwork)
    const [failures] = await Promise.all([
      this.#claimed.set(`pod/${sandboxId}`, publishedHostPorts(pod)),
      node.setHostPorts(neighbours.map((one) => ({ ip: one.config.ip, mappings: one.mappings }))),
    ])
    const foreign = mappings.filter(({ hostIP }) => !loopbackOf(hostIP) && hostIP !== node.addresses.ip)
    return failures.concat(
      foreign.map(({ protocol, hostIP, hostPort }) => ({
        object: `${pod.config.namespace}/${pod.config.name}`,
        address: `${protocol}/${hostIP}:${hostPort}`,
        message: `hostIP is neither the node's address (${node.addresses.ip}) nor an IPv4 loopback address`,
      })),
    )
  }
}

/** Where on the host a hostPort with this hostIP is published, if at all. */
function loopbackOf(hostIP: string): string | undefined {
  if (isAnyAddress(hostIP)) return '127.0.0.1'
  return hostIP.startsWith('127.') ? canonicalIPv4(hostIP) : undefined
}

function publishedHostPorts({ config, mappings }: AttachedPod): PortClaim[] {
  return mappings.flatMap(({ protocol, hostIP, hostPort, containerPort }) => {
    const host = loopbackOf(hostIP)
    if (!host || (protocol !== 'TCP' && protocol !== 'UDP')) return []
    return [
      {
        protocol,
        host,
        port: hostPort,
        target: { host: config.ip, port: containerPort },
        node: config.node,
        object: `${config.namespace}/${config.name}`,
      },
    ]
  })
}
