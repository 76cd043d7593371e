/** The host ports that pods use, and conflicts between them (framework/types.go HostPortInfo). */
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

/** Reports whether two host ports conflict on one node. 0.0.0.0 conflicts with every address. */
export function portsCollide(a: HostPort, b: HostPort): boolean {
  return a.port === b.port && a.protocol === b.protocol && (a.ip === b.ip || a.ip === anyAddress || b.ip === anyAddress)
}
