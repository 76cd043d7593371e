/** The canonical form of the subsets of an Endpoints object (pkg/api/v1/endpoints RepackSubsets). */

import { grouped } from '../../../base/lists.js'
import type { EndpointAddress, EndpointPort, EndpointSubset } from '../../api/types/core-v1.js'

/** Subsets that have one array of ports in common, as those of a workload's replicas do. */
type Listing = readonly EndpointSubset[]

/** Ports that are listed by the same subsets, by a key that orders them. A subset without ports counts as one undefined port. */
interface PortGroup {
  readonly ports: [key: string, port: EndpointPort | undefined][]
  readonly listings: readonly Listing[]
}

/**
 * Returns subsets in which ports share a subset if the same addresses serve them. So each port appears once, and an address can appear in
 * several subsets. Everything is sorted, so that results can be compared.
 */
export function repackSubsets(subsets: readonly EndpointSubset[]): EndpointSubset[] {
  const known = new Map<string, EndpointAddress>()
  for (const address of subsets.flatMap(addressesOf)) if (!known.has(addressKey(address))) known.set(addressKey(address), address)
  const served = groupPorts(subsets).map(({ ports, listings }) => ({ ports, users: readinessIn(listings.flat()) }))
  const packed: [string, EndpointSubset][] = []
  for (const alike of grouped(served, ({ users }) => users.join()).values()) {
    const users = alike[0]?.users ?? []
    const those = (ready: boolean): EndpointAddress[] => users.flatMap(([key, is]) => (is === ready && known.get(key)) || [])
    const keyed = alike.flatMap(({ ports }) => ports).sort(byKey)
    const ports = keyed.flatMap(([, port]) => port ?? [])
    packed.push([keyed[0]?.[0] ?? '', subsetOf(those(true), those(false), ports)])
  }
  return packed.sort(byKey).map(([, subset]) => subset)
}

/** Returns how many addresses repackSubsets() would read. It can be the product of the ports and the addresses, if subsets share ports. */
export function repackedAddressCount(subsets: readonly EndpointSubset[]): number {
  let count = 0
  for (const { listings } of groupPorts(subsets))
    for (const { addresses = [], notReadyAddresses = [] } of listings.flat()) count += addresses.length + notReadyAddresses.length
  return count
}

/** Groups the ports first, so that the addresses are read once for each group and not once for each port. */
function groupPorts(subsets: readonly EndpointSubset[]): PortGroup[] {
  const inUse = subsets.filter((subset) => addressesOf(subset).length > 0)
  const listings = [...grouped(inUse, ({ ports }) => ports).values()]
  const byPort = new Map<string, { port: EndpointPort | undefined; positions: Set<number> }>()
  for (const [position, listing] of listings.entries()) {
    const ports = listing[0]?.ports
    for (const port of ports?.length ? ports : [undefined]) {
      const key = port ? [port.name, port.port, port.protocol, port.appProtocol].join(' ') : ''
      const entry = byPort.get(key) ?? { port, positions: new Set<number>() }
      entry.positions.add(position)
      byPort.set(key, entry)
    }
  }
  const groups = grouped([...byPort], ([, { positions }]) => [...positions].join())
  return [...groups.values()].map((group) => ({
    ports: group.map(([key, { port }]) => [key, port]),
    listings: [...(group[0]?.[1].positions ?? [])].map((position) => listings[position] ?? []),
  }))
}

/** Returns the keys of the addresses in order, each with whether it is ready. An address that is listed both ways is not. */
function readinessIn(subsets: readonly EndpointSubset[]): [string, boolean][] {
  const isReady = new Map<string, boolean>()
  for (const { addresses = [] } of subsets) for (const address of addresses) isReady.set(addressKey(address), true)
  for (const { notReadyAddresses = [] } of subsets) for (const address of notReadyAddresses) isReady.set(addressKey(address), false)
  return [...isReady].sort(byKey)
}

const addressesOf = ({ addresses = [], notReadyAddresses = [] }: EndpointSubset): EndpointAddress[] => [...addresses, ...notReadyAddresses]
const addressKey = ({ ip, targetRef }: EndpointAddress): string => `${ip} ${targetRef?.uid ?? ''}`

/** Leaves out an empty list, as the API server does. */
export function subsetOf(addresses: EndpointAddress[], notReadyAddresses: EndpointAddress[], ports?: EndpointPort[]): EndpointSubset {
  return {
    ...(addresses.length > 0 ? { addresses } : {}),
    ...(notReadyAddresses.length > 0 ? { notReadyAddresses } : {}),
    ...(ports?.length ? { ports } : {}),
  }
}

function byKey([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number {
  return a < b ? -1 : a > b ? 1 : 0
}
