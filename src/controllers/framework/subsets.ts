/** The canonical form of the subsets of an Endpoints object (pkg/api/v1/endpoints RepackSubsets). */
import type { EndpointAddress, EndpointPort, EndpointSubset } from '../../api/types/core-v1.js'

/** A port, or none for a subset without ports, and whether each address is ready on it. */
interface PortUsers {
  readonly port: EndpointPort | undefined
  readonly isReady: Map<string, boolean>
}

/**
 * Returns subsets in which ports share a subset if the same addresses serve them. So each port appears once, and an address can appear in
 * several subsets. Everything is sorted, so that results can be compared.
 */
export function repackSubsets(subsets: readonly EndpointSubset[]): EndpointSubset[] {
  const known = new Map<string, EndpointAddress>()
  const byPort = new Map<string, PortUsers>()
  for (const { addresses = [], notReadyAddresses = [], ports } of subsets)
    for (const port of ports?.length ? ports : [undefined])
      for (const [i, address] of [...addresses, ...notReadyAddresses].entries()) {
        const portKey = port ? [port.name, port.port, port.protocol, port.appProtocol].join(' ') : ''
        const users = byPort.get(portKey) ?? { port, isReady: new Map<string, boolean>() }
        byPort.set(portKey, users)
        const key = `${address.ip} ${address.targetRef?.uid ?? ''}`
        if (!known.has(key)) known.set(key, address)
        // An address that is listed both ways is not ready.
        users.isReady.set(key, i < addresses.length && users.isReady.get(key) !== false)
      }
  const packed = new Map<string, EndpointSubset>()
  for (const [, { port, isReady }] of [...byPort].sort(byKey)) {
    const users = [...isReady].sort(byKey)
    const those = (ready: boolean): EndpointAddress[] => users.flatMap(([key, is]) => (is === ready && known.get(key)) || [])
    const key = users.join()
    const subset = packed.get(key) ?? subsetOf(those(true), those(false))
    packed.set(key, port ? { ...subset, ports: [...(subset.ports ?? []), port] } : subset)
  }
  return [...packed.values()]
}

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
