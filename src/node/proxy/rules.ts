/**
 * From Services and EndpointSlices to one forwarding table: which addresses of this machine lead to which endpoints. Pure,
 * so that what the proxy does can be read off and tested without a socket (upstream: pkg/proxy/topology.go, servicechangetracker).
 *
 * A Service without usable endpoints has no entry: nobody listens, and a connection is refused at once.
 */
import type { Node, Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { type Forward, forwardKey, type NodeRange, type Target } from '../network/forward.js'
import { affinitySecondsOf, loadBalancerHostPort, loadBalancerIPs, proxiedServices, serviceKey, targetsOf } from './endpoints.js'

export interface TableInput {
  readonly services: readonly Service[]
  readonly slices: readonly EndpointSlice[]
  /** The node this proxy serves. */
  readonly node: string
  readonly nodeIp: string
  /** Whether this proxy serves what all nodes of the machine share: cluster addresses and 127.0.0.1. */
  readonly shared: boolean
}

/** Where NodePorts are also reached, as users of a local cluster expect. */
const loopback = '127.0.0.1'

/** The table, in order of service and port. An address that two Services claim goes to the first by name. */
export function forwardingTable(input: TableInput): Forward[] {
  const table = new Map<string, Forward>()
  for (const { service, slices } of proxiedServices(input.services, input.slices))
    for (const forward of forwardsOf(service, slices, input)) {
      const key = forwardKey(forward)
      if (!table.has(key)) table.set(key, forward)
    }
  return [...table.values()]
}

function forwardsOf(service: Service, slices: readonly EndpointSlice[], { node, nodeIp, shared }: TableInput): Forward[] {
  const { spec } = service
  if (!spec?.clusterIP) return []
  const affinitySeconds = affinitySecondsOf(service)
  const result: Forward[] = []
  for (const { name = '', port, protocol = 'TCP', nodePort } of spec.ports ?? []) {
    if (protocol !== 'TCP' && protocol !== 'UDP') continue
    const { all, on } = targetsOf(slices, name, protocol)
    const add = (ip: string, at: number, targets: readonly Target[], reach: Forward['reach']) => {
      if (targets.length)
        result.push({ protocol, ip, port: at, service: `${serviceKey(service)}${name ? `:${name}` : ''}`, targets, reach, affinitySeconds })
    }
    const localOnly = spec.externalTrafficPolicy === 'Local'
    if (shared) {
      const internalLocal = spec.internalTrafficPolicy === 'Local'
      // Which endpoints are a client's own is known when it comes; on() must see terminating ones of its node as well.
      add(spec.clusterIP, port, internalLocal ? on(undefined) : all, internalLocal ? 'client' : 'all')
      for (const ip of spec.externalIPs ?? []) add(ip, port, all, 'all')
      const hostPort = loadBalancerHostPort(service, port)
      if (hostPort) for (const ip of loadBalancerIPs(service)) add(ip, hostPort, all, 'all')
      // 127.0.0.1 is every node's: with policy Local any node that has endpoints answers.
      if (nodePort) add(loopback, nodePort, all, 'all')
    }
    if (nodePort && nodeIp !== loopback) add(nodeIp, nodePort, localOnly ? on(node) : all, 'all')
  }
  return result
}

/** The ranges of these nodes. */
export function nodeRanges(nodes: readonly Node[]): NodeRange[] {
  return nodes.flatMap(({ metadata, spec }) => (spec?.podCIDR ? [{ node: metadata.name, podCidr: spec.podCIDR }] : []))
}
