/**
 * Computes the userspace proxy's forwarding table from Services and EndpointSlices (upstream: pkg/proxy/topology.go, servicechangetracker).
 * The functions are pure, so they can be tested without sockets.
 *
 * A Service without usable endpoints has no entry. Nothing listens on its address, so connections are refused at once.
 */
import { loadBalancerHostPort } from '../../api/meta/host-ports.js'
import type { Node, Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { type Forward, forwardKey, type NodeRange, type Target } from '../network/forward.js'
import { affinitySecondsOf, loadBalancerIPs, proxiedServices, serviceKey, targetsOf } from './endpoints.js'

export interface TableInput {
  readonly services: readonly Service[]
  readonly slices: readonly EndpointSlice[]
  /** The node this proxy serves. */
  readonly node: string
  readonly nodeIp: string
  /** Whether this proxy serves the addresses that all nodes on the machine share: cluster IPs and 127.0.0.1. */
  readonly shared: boolean
}

/** NodePorts are also served here, as users of a local cluster expect. */
const loopback = '127.0.0.1'

/** Returns the table, sorted by Service and port. If two Services claim an address, the first by name gets it. */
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
      // The client's node is known only at connection time, so on() includes each node's terminating endpoints where they are the fallback.
      add(spec.clusterIP, port, internalLocal ? on(undefined) : all, internalLocal ? 'client' : 'all')
      for (const ip of spec.externalIPs ?? []) add(ip, port, all, 'all')
      const hostPort = loadBalancerHostPort(service, port)
      if (hostPort) for (const ip of loadBalancerIPs(service)) add(ip, hostPort, all, 'all')
      // 127.0.0.1 belongs to every node, so even with policy Local it forwards to all endpoints.
      if (nodePort) add(loopback, nodePort, all, 'all')
    }
    if (nodePort && nodeIp !== loopback) add(nodeIp, nodePort, localOnly ? on(node) : all, 'all')
  }
  return result
}

/** Returns the pod ranges of the nodes. */
export function nodeRanges(nodes: readonly Node[]): NodeRange[] {
  return nodes.flatMap(({ metadata, spec }) => (spec?.podCIDR ? [{ node: metadata.name, podCidr: spec.podCIDR }] : []))
}
