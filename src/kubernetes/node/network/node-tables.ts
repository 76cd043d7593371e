/** The parts of a node's network that do not depend on Services: interface names, source NAT and hostPorts. Pure. */
import { createRandom } from '../../../base/random.js'
import { canonicalIPv4 } from './ipam.js'
import { markForMasquerade, masqueradeMark, type NftTable, protocolNumber } from './nftables.js'
import type { HostNetworkConfig, PortMapping } from './protocol.js'

/** Twelve hex digits derived from the text: user-chosen names never reach ip or nft. */
export function shortHash(text: string): string {
  const random = createRandom(text)
  return Array.from({ length: 12 }, () => random.pick(hexDigits)).join('')
}
const hexDigits = [...'0123456789abcdef']

/** The node's end of a pod's veth pair. It depends only on the uid, so policies can be in place before the pod has an address. */
export const podInterface = (uid: string): string => `pod${shortHash(uid)}`

/** The addresses of the cloud add-on's load balancers. They are on the host's loopback, and pods send them to their node. */
export const loadBalancerRange = '127.254.0.0/16'

export const isAnyAddress = (hostIP: string | undefined): boolean => !hostIP || hostIP === '0.0.0.0'

export interface PodPorts {
  readonly ip: string
  readonly mappings: readonly PortMapping[]
}

export function nodeTable(nodeIp: string, pods: readonly PodPorts[]): NftTable {
  const toHostPorts = ['fib daddr type local jump host-ports']
  return {
    sets: {},
    chains: {
      // route_localnet is on for ports on 127.0.0.1, and must not expose the node's loopback to pods (CVE-2020-8558).
      'guard-loopback': {
        hook: 'filter hook prerouting priority -300',
        rules: [`iifname != "lo" ip daddr 127.0.0.0/8 ip daddr != ${loadBalancerRange} drop`],
      },
      // What still has a load balancer's address after NAT belongs to no Service.
      'guard-load-balancers': {
        hook: 'filter hook input priority -5',
        rules: [`iifname != "lo" ip daddr ${loadBalancerRange} ct state new reject`],
      },
      'host-ports': { rules: pods.flatMap(({ ip, mappings }) => mappings.flatMap((mapping) => hostPortRules(ip, mapping))) },
      'nat-prerouting': { hook: 'nat hook prerouting priority -90', rules: [`ip daddr ${loadBalancerRange} return`, ...toHostPorts] },
      'nat-output': { hook: 'nat hook output priority -90', rules: toHostPorts },
      'nat-postrouting': {
        hook: 'nat hook postrouting priority 100',
        rules: [`meta mark & ${masqueradeMark} != 0 snat to ${nodeIp} fully-random`],
      },
    },
  }
}

function hostPortRules(ip: string, { protocol, hostIP, hostPort, containerPort }: PortMapping): string[] {
  const address = isAnyAddress(hostIP) ? '' : canonicalIPv4(hostIP)
  if (address === undefined) return []
  const match = `${address && `ip daddr ${address} `}meta l4proto ${protocolNumber(protocol)} th dport ${hostPort}`
  return [
    ...[ip, '127.0.0.0/8'].map((source) => `${match} ip saddr ${source} ${markForMasquerade}`),
    `${match} dnat to ${ip}:${containerPort}`,
  ]
}

export const hostTableNames = { node: 'troupe-node', services: 'troupe-services', policies: 'troupe-policies' }

/** The counterpart of nodeTable() for a joined node, whose hostPorts belong to CNI. */
export function hostTable({ podCidr, podSubnet, serviceSubnet, ownsPodNetwork }: HostNetworkConfig): NftTable {
  const masqueraded = [
    // The mark is cleared, or an overlay's outer packet would be translated too.
    `meta mark & ${masqueradeMark} != 0 meta mark set meta mark ^ ${masqueradeMark}`,
    `ip saddr != ${podSubnet} ip daddr ${podSubnet} ct original ip daddr ${serviceSubnet}`,
    ...(ownsPodNetwork ? [`ip saddr ${podCidr} ip daddr != ${podSubnet}`] : []),
  ]
  // Policies identify pods by address, so a pod must not forge one.
  const guard = ownsPodNetwork ? ['iifname "veth*" fib saddr . iif oif missing drop'] : []
  return {
    sets: {},
    chains: {
      'guard-source': { hook: 'filter hook prerouting priority -300', rules: guard },
      'nat-postrouting': {
        hook: 'nat hook postrouting priority 95',
        rules: masqueraded.map((match) => `${match} masquerade fully-random`),
      },
    },
  }
}
