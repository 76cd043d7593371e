/** The address plan of a cluster on the oci runtime, and each component's part of it. These addresses exist only in the cluster's namespaces. */
import { networkSocketOf, type PodNetworkConfig } from '../node/network/protocol.js'
import type { NameServer } from './name-server.js'
import type { ClusterSettings, NodeSettings } from './options.js'

export const nodeCidr = '172.30.0.0/24'
export const clusterCidrDefault = '10.244.0.0/16'
const gateway = '172.30.0.1'

/** The part of the topology's Surroundings that the network depends on. */
interface Endpoints {
  readonly port: number
  readonly morePorts?: readonly number[]
  readonly runtimeSocket: string
  readonly nameServer?: NameServer
}

/** The addresses of the node with this number, from 1. Range 0 holds the DNS endpoint. */
export function podNetworkNode(number: number): Pick<NodeSettings, 'ip' | 'podCidr'> {
  return { ip: `172.30.0.${number + 1}`, podCidr: `10.244.${number}.0/24` }
}

export function withPodNetwork(settings: ClusterSettings): ClusterSettings {
  return {
    ...settings,
    serviceCidr: settings.components?.serviceCidr ?? '10.96.0.0/16',
    nodes: settings.nodes.map((node, i) => ({ ...node, ...podNetworkNode(i + 1) })),
  }
}

export function podNetworkConfig(
  settings: ClusterSettings,
  { port, morePorts = [], runtimeSocket, nameServer }: Endpoints,
): PodNetworkConfig {
  const { serviceCidr, nodes, components } = settings
  const host = settings.host === '0.0.0.0' || settings.host === '::' ? '127.0.0.1' : settings.host
  return {
    socket: networkSocketOf(runtimeSocket),
    gateway,
    ranges: [nodeCidr, clusterCidrDefault, serviceCidr],
    serviceCidr,
    nodes: nodes.map(({ name, ip, podCidr }) => ({ name, ip, podCidr })),
    apiServers: [port, ...morePorts].map((own) => ({ host, port: own })),
    ...(nameServer?.endpoint ? { dns: { ip: nameServer.endpoint, server: { host: nameServer.ip, port: nameServer.port } } } : {}),
    hasProxies: components?.hasProxies !== false,
  }
}

const hasPodNetwork = ({ runtime }: { readonly runtime: string }, { runtimeSocket }: Endpoints): boolean =>
  runtime === 'oci' && runtimeSocket !== ''

/** Additions to the API server's configuration. */
export function apiServerNetwork(settings: ClusterSettings, around: Endpoints): object {
  if (!hasPodNetwork(settings, around)) return {}
  const { socket, ranges, dns } = podNetworkConfig(settings, around)
  return { advertiseAddress: gateway, podNetwork: { socket, ranges }, ...(dns ? { nameServer: { ip: dns.ip, port: 53 } } : {}) }
}

/** Additions to a proxy's configuration. */
export function proxyNetwork({ podCidr }: NodeSettings, settings: ClusterSettings, around: Endpoints): object {
  if (!hasPodNetwork(settings, around)) return {}
  return { podNetwork: { socket: networkSocketOf(around.runtimeSocket), podCidr, dnsIp: around.nameServer?.endpoint } }
}
