/**
 * Resolves a Service port to one of its ready endpoints (apiserver/pkg/util/proxy ResolveEndpoint), so that the server can reach Pods
 * without a kube-proxy on its host. An ExternalName Service resolves to its name, as in upstream's cluster IP resolver.
 */
import { notFound, serviceUnavailable } from '../../api/meta/status.js'
import type { Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import type { Random } from '../../base/random.js'
import type { NetworkAddress } from '../ports/outbound.js'
import type { Lookup } from '../watch-cache/lookup.js'

export interface ServicePort {
  readonly namespace: string
  readonly name: string
  readonly port: number
}

const services = { group: '', resource: 'services' }
const slices = { group: 'discovery.k8s.io', resource: 'endpointslices' }

/** Throws ApiError 404 if the Service does not exist, and 503 if it lacks the port or a ready endpoint. */
export function serviceAddress(lookup: Lookup, random: Random, { namespace, name, port }: ServicePort): NetworkAddress {
  const service = lookup.get<Service>(services, namespace, name)
  // Upstream's error uses the singular here.
  if (!service) throw notFound({ group: '', resource: 'service' }, name)
  const { type, externalName, ports = [], ipFamilies = [] } = service.spec ?? {}
  if (type === 'ExternalName' && externalName) return { host: externalName, port }
  const wanted = ports.find((one) => one.port === port)
  if (!wanted) throw serviceUnavailable(`no service port ${port} found for service ${JSON.stringify(name)}`)
  const found = slicesOf(lookup, namespace, name)
  const preferred = found.filter(({ addressType }) => addressType === ipFamilies[0])
  for (const { endpoints = [], ports: open = [] } of [...preferred, ...found.filter((slice) => !preferred.includes(slice))]) {
    const number = open.find((one) => (one.name ?? '') === (wanted.name ?? ''))?.port
    const ready = endpoints.flatMap(({ conditions, addresses }) => (conditions?.ready === false ? [] : addresses.slice(0, 1)))
    if (number !== undefined && ready.length > 0) return { host: random.pick(ready), port: number }
  }
  throw serviceUnavailable(`no endpoints available for service ${JSON.stringify(name)}`)
}

export function slicesOf(lookup: Lookup, namespace: string, name: string): EndpointSlice[] {
  const all = lookup.list<EndpointSlice>(slices, namespace)
  return all.filter(({ metadata }) => metadata.labels?.['kubernetes.io/service-name'] === name)
}
