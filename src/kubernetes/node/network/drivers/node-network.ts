/**
 * One node's network namespace. Each pod has a routed veth pair with a /32 address. There is no bridge, so all pod traffic
 * passes the node's nftables rules without the br_netfilter module.
 */
import { loadBalancerRange, nodeTable, type PodPorts, shortHash } from '../node-tables.js'
import type { BindFailure, NodeAddresses, NodeRules } from '../protocol.js'
import { batched, createNamespace, ip, runIn, tableWriter } from './commands.js'
import { type ComponentPortsOptions, openComponentPorts } from './component-ports.js'
import { clearStaleFlows, type UdpEndpoints } from './conntrack.js'
import { healthCheckServer } from './health-checks.js'
import { type NamespaceSockets, namespaceSockets } from './namespace-sockets.js'
import type { Router } from './router.js'

export interface NodeNetwork {
  readonly addresses: NodeAddresses
  readonly namespace: string
  readonly sockets: NamespaceSockets
  /** Connects the network namespace of a process. The veth pair and its route go away with that namespace. */
  connectPod(link: string, address: string, pid: number): Promise<void>
  setRules(rules: NodeRules): Promise<BindFailure[]>
  setHostPorts(pods: readonly PodPorts[]): Promise<void>
  close(): Promise<void>
}

/** Links have fixed MAC addresses and static neighbours: the kernel limits learned ARP entries to 1024 for all namespaces together. */
export const parentMac = 'ee:ee:ee:ee:ee:ee'
export const macOf = (address: string): string =>
  ['0a:58', ...address.split('.').map((part) => Number(part).toString(16).padStart(2, '0'))].join(':')

const parentEnd = (link: string, source: string, address: string, namespace: string | number): string[] => [
  `link add ${link} address ${parentMac} up type veth peer name eth0 address ${macOf(address)} netns ${namespace}`,
  `neigh replace ${address} lladdr ${macOf(address)} dev ${link} nud permanent`,
  `route replace ${address}/32 dev ${link} src ${source}`,
]

const childEnd = (address: string, gateway: string): string[] => [
  'link set lo up',
  `addr add ${address}/32 dev eth0`,
  'link set eth0 up',
  `neigh replace ${gateway} lladdr ${parentMac} dev eth0 nud permanent`,
  `route add default via ${gateway} dev eth0 onlink`,
]

/** The route to the load balancers is more specific than the pod's own 127.0.0.0/8, and needs route_localnet. */
async function configurePod(namespace: string, address: string, nodeIp: string): Promise<void> {
  const commands = [...childEnd(address, nodeIp), `route add table local ${loadBalancerRange} via ${nodeIp} dev eth0 onlink src ${address}`]
  const script = 'echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet && exec ip -batch -'
  await runIn(namespace, ['sh', '-c', script], `${commands.join('\n')}\n`)
}

/** Adds veth pairs in batches. If a batch fails, each pair is retried alone, replacing a link that a predecessor left. */
function linkAdder(namespace: string): (link: string, commands: string[]) => Promise<void> {
  const add = batched((all: string[][]) => ip(namespace, all.flat()))
  return (link, commands) =>
    add(commands).catch(async () => {
      await ip(namespace, [`link del ${link}`]).catch(() => {})
      await ip(namespace, commands)
    })
}

export async function openNodeNetwork(
  directory: string,
  router: Router,
  addresses: NodeAddresses,
  controlPlane: ComponentPortsOptions['controlPlane'],
): Promise<NodeNetwork> {
  const link = `nod${shortHash(JSON.stringify(addresses))}`
  const namespace = `${directory}/${link}`
  // Strict reverse-path filtering stops a pod from forging another pod's address.
  await createNamespace(namespace, { 'conf/all/rp_filter': 1, 'conf/default/rp_filter': 1, 'conf/all/route_localnet': 1 })
  await linkAdder(router.namespace)(link, [
    ...parentEnd(link, router.gateway, addresses.ip, `"${namespace}"`),
    `route replace ${addresses.podCidr} via ${addresses.ip} dev ${link} src ${router.gateway}`,
  ])
  const setHostPorts = hostPortWriter(namespace, addresses.ip)
  await Promise.all([
    ip(namespace, [...childEnd(addresses.ip, router.gateway), `route add unreachable ${addresses.podCidr}`]),
    setHostPorts([]),
  ])

  let health: ReturnType<ComponentPortsOptions['proxyHealth']> = { healthy: false }
  const ports = await openComponentPorts({
    namespace,
    nodeIp: addresses.ip,
    apiServers: router.apiServers,
    controlPlane,
    proxyHealth: () => health,
  })
  const sockets = namespaceSockets(namespace)
  const addLink = linkAdder(namespace)
  const writeServices = tableWriter(namespace, 'services')
  const writePolicies = tableWriter(namespace, 'policies')
  const setHealthChecks = healthCheckServer(sockets)
  let udp: UdpEndpoints = {}
  return {
    addresses,
    namespace,
    sockets,
    async connectPod(podLink, address, pid) {
      await addLink(podLink, parentEnd(podLink, addresses.ip, address, pid))
      await configurePod(`/proc/${pid}/ns/net`, address, addresses.ip)
      // The helper's start must not count against the timeout of the pod's first probe.
      sockets.prepare()
    },
    setRules: batched(async (versions: NodeRules[]) => {
      const { services, policies } = versions.at(-1) as NodeRules
      await Promise.all([writeServices(services.table), writePolicies(policies.table)]).catch((error) => {
        health = { ...health, healthy: false }
        throw error
      })
      health = { healthy: true, lastUpdated: new Date() }
      await clearStaleFlows(namespace, udp, services.udp)
      udp = services.udp
      return setHealthChecks(services.healthChecks)
    }),
    setHostPorts,
    async close() {
      sockets.close()
      ports.close()
      await setHealthChecks([])
    },
  }
}

function hostPortWriter(namespace: string, nodeIp: string): NodeNetwork['setHostPorts'] {
  const write = tableWriter(namespace, 'node')
  let udp: UdpEndpoints = {}
  return async (pods) => {
    await write(nodeTable(nodeIp, pods))
    const before = udp
    const entries = pods.flatMap((pod) =>
      pod.mappings
        .filter(({ protocol }) => protocol === 'UDP')
        .map(({ hostPort, containerPort }) => [`${nodeIp}:${hostPort}`, [`${pod.ip}:${containerPort}`]]),
    )
    udp = Object.fromEntries(entries)
    await clearStaleFlows(namespace, before, udp)
  }
}
