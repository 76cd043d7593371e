/** The annotation in which the cloud add-on tells the proxies, and users, that a load balancer uses other ports on the host: "80:20080". */
import type { Service } from '../types/core-v1.js'

export const hostPortsAnnotation = 'cloud.troupe.dev/host-ports'

export function hostPortsOf({ metadata }: Service): Map<number, number> {
  const pairs = [...(metadata.annotations?.[hostPortsAnnotation] ?? '').matchAll(/\b(\d{1,5}):(\d{1,5})\b/g)]
  return new Map(pairs.map(([, port, host]) => [Number(port), Number(host)] as const).filter(([, host]) => host > 0 && host < 65_536))
}

export const formatHostPorts = (ports: ReadonlyMap<number, number>): string => [...ports].map((pair) => pair.join(':')).join(',')
