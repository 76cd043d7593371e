/** The ports on which the host reaches a load balancer. */

import { memoized } from '../../../base/memo.js'
import type { Service } from '../types/core-v1.js'
import { cidrContains, type IpAddress, parseCidr, parseIp } from '../validation/ip.js'

/** The cloud add-on tells the proxies, and users, here that a load balancer uses other ports on the host: "80:20080". */
export const hostPortsAnnotation = 'cloud.troupe.dev/host-ports'

export function hostPortsOf({ metadata }: Service): Map<number, number> {
  const pairs = [...(metadata.annotations?.[hostPortsAnnotation] ?? '').matchAll(/\b(\d{1,5}):(\d{1,5})\b/g)]
  return new Map(pairs.map(([, port, host]) => [Number(port), Number(host)] as const).filter(([, host]) => host > 0 && host < 65_536))
}

export const formatHostPorts = (ports: ReadonlyMap<number, number>): string => [...ports].map((pair) => pair.join(':')).join(',')

/** Undefined if loadBalancerSourceRanges excludes the host, which is 127.0.0.1. */
export function loadBalancerHostPort(service: Service, port: number): number | undefined {
  const moved = reachableHostPorts(service)
  return moved && (moved.get(port) ?? port)
}

const reachableHostPorts = memoized((service: Service): ReadonlyMap<number, number> | undefined => {
  const { loadBalancerSourceRanges: field = [] } = service.spec ?? {}
  // Cloud providers also read the annotation that came before the field.
  const annotation = service.metadata.annotations?.['service.beta.kubernetes.io/load-balancer-source-ranges']?.trim()
  const ranges = field.length === 0 && annotation ? annotation.split(',') : field
  const host = parseIp('127.0.0.1') as IpAddress
  const allowsHost = ranges.flatMap((range) => parseCidr(range.trim()) ?? []).some((range) => cidrContains(range, host))
  return ranges.length === 0 || allowsHost ? hostPortsOf(service) : undefined
})
