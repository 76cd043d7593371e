/** The host ports that pods use, and conflicts between them (framework/types.go HostPortInfo). */

import { memoized } from '../../../base/memo.js'
import type { PodSpec } from '../types/core-v1.js'

export interface HostPort {
  readonly ip: string
  readonly protocol: string
  readonly port: number
}

const anyAddress = '0.0.0.0'

/** Returns the host ports of a pod's containers and sidecars. */
export function hostPortsOf(spec: PodSpec | undefined): HostPort[] {
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  const ports: HostPort[] = []
  for (const { ports: declared } of [...(spec?.containers ?? []), ...sidecars])
    for (const { hostPort, hostIP, protocol } of declared ?? [])
      if (hostPort !== undefined && hostPort > 0) ports.push({ ip: hostIP || anyAddress, protocol: protocol || 'TCP', port: hostPort })
  return ports
}

/** Reports whether a used port has the same number and protocol, and the same address unless either has the wildcard. */
export function isPortTaken(used: readonly HostPort[], wanted: HostPort): boolean {
  if (used.length === 0) return false
  const addresses = addressesByPort(used).get(portKey(wanted))
  return addresses !== undefined && (wanted.ip === anyAddress || addresses.has(anyAddress) || addresses.has(wanted.ip))
}

const portKey = ({ port, protocol }: HostPort): string => `${port}/${protocol}`

const addressesByPort = memoized((ports: readonly HostPort[]): ReadonlyMap<string, ReadonlySet<string>> => {
  const addresses = new Map<string, Set<string>>()
  for (const one of ports) addresses.set(portKey(one), (addresses.get(portKey(one)) ?? new Set<string>()).add(one.ip))
  return addresses
})
