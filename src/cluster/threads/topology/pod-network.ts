/** The address plan of a cluster that uses the oci runtime or spans hosts, and each component's part of it. */

import { engineHostNames, hostName, nodeGateway } from '../../../base/cluster-names.js'
import { CodedError } from '../../../base/errors.js'
import { networkSocketOf } from '../../../base/network-socket.js'
import type { PublishedPort } from '../../../base/node-mappings.js'
import type { Component, PodRoute } from '../../../base/pod-route.js'
import { type Cidr, cidrContains, formatIp, parseCidr } from '../../../kubernetes/api/validation/ip.js'
import type { ApiServerConfig } from '../../../kubernetes/apiserver/config.js'
import { controllerCatalog } from '../../../kubernetes/controllers/catalog.js'
import type { ControllerConfig } from '../../../kubernetes/controllers/config.js'
import type { DnsConfig } from '../../../kubernetes/node/dns/config.js'
import type { PodNetworkConfig } from '../../../kubernetes/node/network/protocol.js'
import type { ProxyConfig } from '../../../kubernetes/node/proxy/config.js'
import { type ClusterSettings, type NodeSettings, realNodesMax } from '../../config/options.js'
import type { NameServer } from './name-server.js'

const nodeCidr = '172.30.0.0/24'

/** The part of ClusterEnvironment that the network depends on. */
interface Endpoints {
  readonly port: number
  readonly morePorts?: readonly number[]
  readonly published?: readonly PublishedPort[]
  readonly runtimeSocket: string
  readonly nameServer?: NameServer
  readonly externalEtcd?: object
}

export function podRangesOf({ components, runtime, advertiseAddress }: ClusterSettings): {
  allocate: boolean
  clusterCidr: string
  maskSize: number
} {
  const {
    allocate = runtime === 'oci' || advertiseAddress !== undefined,
    clusterCidr = '10.244.0.0/16',
    maskSize = 24,
  } = components?.podRanges ?? {}
  return { allocate, clusterCidr, maskSize }
}

const rangeOf = (text: string): Cidr => parseCidr(text) as Cidr

function addressIn(range: string, offset: number): string {
  const value = rangeOf(range).base.bytes.reduce((sum, byte) => sum * 256 + byte, 0) + offset
  return formatIp({ family: 4, bytes: [24, 16, 8, 0].map((shift) => (value >>> shift) & 255) })
}

/** It lies in the first node-sized part of the pod range, which no node gets. */
export const dnsEndpointOf = (settings: ClusterSettings): string => addressIn(podRangesOf(settings).clusterCidr, 10)

/** A node has only one port 2381, so the second and later store replicas have addresses of their own, after that of DNS. */
export function storeEndpointsOf(settings: ClusterSettings): string[] {
  return Array.from({ length: settings.replicas - 1 }, (_, i) => addressIn(podRangesOf(settings).clusterCidr, 11 + i))
}

/** In a cluster that spans hosts, every node serves the one endpoint of kube-dns. Port 53 may belong to the host's own resolver. */
export function nodeLocalDnsOf(settings: ClusterSettings): { service: string; endpoint: { ip: string; port: number } } | undefined {
  if (!settings.advertiseAddress || settings.components?.hasDns === false) return undefined
  return { service: addressIn(settings.serviceCidr, 10), endpoint: { ip: dnsEndpointOf(settings), port: 10_053 } }
}

/** The addresses of the node with this number, from 1. Throws 'InvalidOption' if they do not fit. */
export function podNetworkNode(number: number, settings: ClusterSettings): Pick<NodeSettings, 'ip' | 'podCidr'> {
  const { clusterCidr, maskSize } = podRangesOf(settings)
  const room = Math.min(realNodesMax, Math.ceil(2 ** (maskSize - rangeOf(clusterCidr).prefixBits)) - 1)
  if (number > room)
    throw new CodedError('InvalidOption', `The pod range ${clusterCidr} has room for ${room} nodes with a /${maskSize} each, not ${number}`)
  return { ip: addressIn(nodeCidr, number + 1), podCidr: `${addressIn(clusterCidr, number * 2 ** (32 - maskSize))}/${maskSize}` }
}

/** Throws 'InvalidOption' if two of the named ranges overlap. */
export function checkRanges(named: Readonly<Record<string, string>>): void {
  const ranges = Object.entries(named)
  for (const [name, range] of ranges)
    for (const [otherName, other] of ranges)
      if (name !== otherName && cidrContains(rangeOf(other), rangeOf(range).base))
        throw new CodedError('InvalidOption', `The ${name} range ${range} overlaps the ${otherName} range ${other}`)
}

/** Throws 'InvalidOption' for ranges that overlap or are too small. */
export function withPodNetwork(settings: ClusterSettings): ClusterSettings {
  const serviceCidr = settings.components?.serviceCidr ?? '10.96.0.0/16'
  const fixed = { node: nodeCidr, loopback: '127.0.0.0/8', 'link-local': '169.254.0.0/16' }
  checkRanges({ pod: podRangesOf(settings).clusterCidr, Service: serviceCidr, ...fixed })
  return { ...settings, serviceCidr, nodes: settings.nodes.map((node, i) => ({ ...node, ...podNetworkNode(i + 1, settings) })) }
}

/** Settings of the node IPAM controller; undefined where it does not run. Throws 'InvalidOption' for flags that would have no effect. */
export function nodeIpamOf(settings: ClusterSettings): ControllerConfig['nodeIpam'] {
  const { allocate, clusterCidr, maskSize } = podRangesOf(settings)
  const given = settings.components?.podRanges
  const hasRanges = settings.runtime === 'oci' || settings.advertiseAddress !== undefined
  if (!allocate && !hasRanges && (given?.clusterCidr || given?.maskSize))
    throw new CodedError('InvalidOption', '--cluster-cidr and --node-cidr-mask-size need --allocate-node-cidrs or the oci runtime')
  if (maskSize < rangeOf(clusterCidr).prefixBits)
    throw new CodedError('InvalidOption', `A node range of /${maskSize} does not fit in the pod range ${clusterCidr}`)
  if (!allocate) return undefined
  const reserved = [
    settings.serviceCidr,
    ...settings.nodes.map(({ podCidr }) => podCidr),
    ...(hasRanges ? [`${dnsEndpointOf(settings)}/32`] : []),
  ]
  return { clusterCidr, maskSize, reserved }
}

function controlPlaneOf({ components }: ClusterSettings, hasStore: boolean): Component[] {
  const runs = {
    scheduler: components?.hasScheduler !== false,
    controllers: controllerCatalog.some(({ name }) => !components?.controllersOff.includes(name)),
    store: hasStore,
  }
  return (['scheduler', 'controllers', 'store'] as const).filter((component) => runs[component])
}

export function podNetworkConfig(
  settings: ClusterSettings,
  { port, morePorts = [], published = [], runtimeSocket, nameServer, externalEtcd }: Endpoints,
): PodNetworkConfig {
  const { serviceCidr, nodes, components } = settings
  const host = settings.host === '0.0.0.0' || settings.host === '::' ? '127.0.0.1' : settings.host
  return {
    socket: networkSocketOf(runtimeSocket),
    gateway: nodeGateway,
    ranges: [nodeCidr, podRangesOf(settings).clusterCidr, serviceCidr],
    serviceCidr,
    nodes: nodes.map(({ name, ip, podCidr }) => ({ name, ip, podCidr })),
    apiServers: [port, ...morePorts].map((own) => ({ host, port: own })),
    ...(nameServer?.endpoint ? { dns: { ip: nameServer.endpoint, server: { host: nameServer.ip, port: nameServer.port } } } : {}),
    // Without the components' pods, these ports stay free for a user's own hostNetwork pods.
    ...(settings.hasActorPods && { controlPlane: controlPlaneOf(settings, !externalEtcd), storeIps: storeEndpointsOf(settings) }),
    hasProxies: components?.hasProxies !== false,
    published,
    hostLoopbackPorts: settings.hostLoopbackPorts ?? [],
    ...(settings.hasOwnLoopback && { hasOwnLoopback: true }),
  }
}

const hasPodNetwork = ({ runtime }: ClusterSettings, { runtimeSocket }: Endpoints): boolean => runtime === 'oci' && runtimeSocket !== ''

/**
 * Whether a scraper finds the scheduler, the controllers and the proxies on their own ports. Otherwise the API server and the kubelets
 * also serve their series, which would be counted twice if it did.
 */
export const hasScrapeTargets = (settings: ClusterSettings, environment: Endpoints): boolean =>
  settings.hasActorPods === true && hasPodNetwork(settings, environment)

type ApiServerNetwork = Pick<ApiServerConfig, 'advertiseAddress' | 'nameServer' | 'podNetwork' | 'networkPolicyWarning'>

/** Additions to the API server's configuration. */
export function apiServerNetwork(settings: ClusterSettings, environment: Endpoints): ApiServerNetwork {
  const { advertiseAddress } = settings
  const nameServer = nodeLocalDnsOf(settings)?.endpoint
  if (advertiseAddress) return { advertiseAddress, ...(nameServer ? { nameServer } : {}) }
  if (environment.runtimeSocket === '') return {}
  const { runtime, portMap } = settings
  const unenforced = (reason: string) => ({ networkPolicyWarning: `NetworkPolicy is not enforced ${reason}` })
  if (runtime !== 'oci')
    return { ...unenforced('on the process runtime; use --runtime oci'), ...(portMap ? { podNetwork: { portMap } } : {}) }
  const { socket, ranges, dns, hasProxies, hostLoopbackPorts } = podNetworkConfig(settings, environment)
  return {
    advertiseAddress: nodeGateway,
    podNetwork: { socket, ranges, hostLoopbackPorts },
    ...(dns ? { nameServer: { ip: dns.ip, port: 53, hasMetricsPort: true } } : {}),
    ...(hasProxies ? {} : unenforced('while the proxies are disabled')),
  }
}

/** Additions to the DNS actor's configuration. */
export function dnsNetwork(settings: ClusterSettings, environment: Endpoints): Pick<DnsConfig, 'podNetwork'> {
  if (!hasPodNetwork(settings, environment)) return {}
  const { socket, ranges } = podNetworkConfig(settings, environment)
  return { podNetwork: { socket, ranges } }
}

/**
 * Where pods meet the API server's certificate: at the gateway, on the host, and on the kubelet port of each node. It covers every node
 * number, because nodes are added while the cluster runs.
 */
export function podNetworkNames({ runtime, advertiseAddress, nodes: first }: ClusterSettings): string[] {
  if (runtime !== 'oci' || advertiseAddress) return [hostName, ...engineHostNames]
  const nodes = Array.from({ length: realNodesMax }, (_, i) => [first[i]?.name ?? `node-${i + 1}`, addressIn(nodeCidr, i + 2)])
  return [nodeGateway, hostName, ...engineHostNames, ...nodes.flat()]
}

/** How an actor reaches pods. Undefined where it can dial their addresses. */
export function podRouteOf(settings: ClusterSettings, environment: Endpoints): PodRoute | undefined {
  return apiServerNetwork(settings, environment).podNetwork
}

/** Additions to a proxy's configuration. */
export function proxyNetwork(
  { podCidr }: NodeSettings,
  settings: ClusterSettings,
  environment: Endpoints,
): Pick<ProxyConfig, 'portMap' | 'podNetwork'> {
  if (!hasPodNetwork(settings, environment)) return settings.portMap ? { portMap: settings.portMap } : {}
  return { podNetwork: { socket: networkSocketOf(environment.runtimeSocket), podCidr, dnsIp: environment.nameServer?.endpoint } }
}
