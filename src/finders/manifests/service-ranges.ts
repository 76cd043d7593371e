/** Lets an API server validate a Service, although the address ranges and families of the user's cluster are unknown. */

import { isRecord } from '../../base/records.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { valueAt } from './objects.js'

const addressFields = ['ipFamilies', 'ipFamilyPolicy', 'clusterIP', 'clusterIPs']
const needsIpv6 = (value: unknown): boolean => /^(IPv6|RequireDualStack|[\da-f]*:[\da-f:]+)$/.test(String(value))

/** Returns a copy of a Service, or of a patch for a Service, without the fields that only a cluster with IPv6 accepts. */
export function withoutIpv6<T extends object>(service: T): T {
  const spec = valueAt(service, 'spec')
  if (!isRecord(spec)) return service
  const kept = Object.entries(spec).filter(([field, value]) => !addressFields.includes(field) || ![value].flat().some(needsIpv6))
  return { ...service, spec: Object.fromEntries(kept) }
}

/** Returns a ServiceCIDR that contains the Service's fixed IPv4 address, or undefined if the Service requests none. */
export function rangeOf(service: object): KubeObject | undefined {
  const address = valueAt(service, 'spec', 'clusterIP') ?? valueAt(service, 'spec', 'clusterIPs', 0)
  const prefix = /^(\d+\.\d+)\.\d+\.\d+$/.exec(String(address))?.[1]
  if (!prefix) return undefined
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'ServiceCIDR',
    metadata: { name: `assumed-${prefix}` },
    spec: { cidrs: [`${prefix}.0.0/16`] },
  }
}
