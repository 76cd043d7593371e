/**
 * Resolves a Service port to one of its ready endpoints (apiserver/pkg/util/proxy ResolveEndpoint), so that the server can reach Pods
 * without a kube-proxy on its host. An ExternalName Service resolves to its name, as in upstream's cluster IP resolver.
 */

import type { Random } from '../../../base/random.js'
import { notFound, serviceUnavailable } from '../../api/meta/status.js'
import type { Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import type { NetworkAddress } from '../ports/outbound.js'
import type { Lookup } from '../watch-cache/lookup.js'

export interface ServicePort {
  readonly namespace: string
  readonly name: string
  readonly port: number
}

const services = { group: '', resource: 'services' }
const slices = { group: 'discovery.k8s.io', resource: 'endpointslices' }

/**
 * Picks at random, unless `kept` is still ready. Throws ApiError 404 if the Service does not exist, and 503 if it lacks the port or a ready
 * endpoint.
 */
export function serviceAddress(
  lookup: Lookup,
  random: Random,
  { namespace, name, port }: ServicePort,
  kept?: NetworkAddress,
): NetworkAddress {
  const service = lookup.get<Service>(services, namespace, name)
  // Upstream's error uses the singular here.
  if (!service) throw notFound({ group: '', resource: 'service' }, name)
  const { type, externalName, ports = [], ipFamilies = [] } = service.spec ?? {}
  if (type === 'ExternalName' && externalName) return { host: externalName, port }
  const wanted = ports.find((one) => one.port === port)
  if (!wanted) throw serviceUnavailable(`no service port ${port} found for service ${JSON.stringify(name)}`)
  const found = slicesOf(lookup, namespace, name)
  const preferred = found.filter(({ addressType }) => addressType === ipFamilies[0])
  for (const candidates of [preferred, found]) {
    const ready = candidates.flatMap((slice) => readyAddresses(slice, wanted.name))
    if (ready.length > 0) return ready.find((one) => one.host === kept?.host && one.port === kept.port) ?? random.pick(ready)
  }
  throw serviceUnavailable(`no endpoints available for service ${JSON.stringify(name)}`)
}

function readyAddresses({ endpoints = [], ports = [] }: EndpointSlice, portName = ''): NetworkAddress[] {
  const port = ports.find(({ name = '' }) => name === portName)?.port
  if (port === undefined) return []
  return endpoints.flatMap(({ conditions, addresses: [host] }) => (host && conditions?.ready !== false ? [{ host, port }] : []))
}

export function slicesOf(lookup: Lookup, namespace: string, name: string): EndpointSlice[] {
  const all = lookup.list<EndpointSlice>(slices, namespace)
  return all.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name)
}
