/**
 * Computes an APIService's Available condition. The Service, its port and a ready endpoint must exist, and the server must respond on its
 * discovery path (kube-aggregator's pkg/controllers/status/remote).
 */

import { messageOf } from '../../../base/errors.js'
import type { Random } from '../../../base/random.js'
import type { Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { serviceAddress, slicesOf } from '../egress/service-address.js'
import { isSimulatedService } from '../egress/simulated-service.js'
import { type NetworkAddress, type Outbound, reasonOf } from '../ports/outbound.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { type ExtensionServer, simulatedReason, userHeaders } from './extension-server.js'

export interface Availability {
  readonly status: 'True' | 'False'
  readonly reason: string
  readonly message: string
}

export interface AvailabilityPorts {
  readonly lookup: Lookup
  readonly random: Random
  readonly outbound: Outbound | undefined
}

/** The probes run in parallel, because each may pick a different endpoint. One success is enough. */
const attempts = 5
const timeoutMs = 5_000
/** The identity that the probes use. */
const aggregator = { name: 'system:kube-aggregator', groups: ['system:masters'] }

export async function availabilityOf(server: ExtensionServer, ports: AvailabilityPorts): Promise<Availability> {
  const missing = missingOf(server, ports.lookup)
  if (missing) return { status: 'False', ...missing }
  if (isSimulatedService(ports.lookup, server.service))
    return { status: 'True', reason: simulatedReason, message: 'the pods of the service are simulated, so the API has no resources' }
  try {
    await Promise.any(Array.from({ length: attempts }, () => probe(server, ports)))
    return { status: 'True', reason: 'Passed', message: 'all checks passed' }
  } catch (error) {
    return { status: 'False', reason: 'FailedDiscoveryCheck', message: messageOf((error as AggregateError).errors.at(-1)) }
  }
}

/** Checks the Service and its EndpointSlices. Returns the reason if something is missing. */
function missingOf({ service: { namespace, name, port } }: ExtensionServer, lookup: Lookup): Omit<Availability, 'status'> | undefined {
  const service = lookup.get<Service>({ group: '', resource: 'services' }, namespace, name)
  const named = `service/${name} in "${namespace}"`
  if (!service) return { reason: 'ServiceNotFound', message: `${named} is not present` }
  if ((service.spec?.type ?? 'ClusterIP') !== 'ClusterIP') return undefined
  const wanted = service.spec?.ports?.find((one) => one.port === port)
  if (!wanted) return { reason: 'ServicePortError', message: `${named} is not listening on port ${port}` }
  const slices = slicesOf(lookup, namespace, name)
  if (slices.length === 0) return { reason: 'EndpointsNotFound', message: `cannot find endpointslices for ${named}` }
  const portName = wanted.name ?? ''
  if (slices.some((slice) => isReady(slice, portName))) return undefined
  return { reason: 'MissingEndpoints', message: `endpointslices for ${named} have no addresses with port name ${JSON.stringify(portName)}` }
}

function isReady({ endpoints = [], ports = [] }: EndpointSlice, portName: string): boolean {
  return (
    endpoints.some(({ conditions }) => conditions?.ready !== false) && ports.some(({ name, port }) => (name ?? '') === portName && port)
  )
}

async function probe(server: ExtensionServer, { lookup, random, outbound }: AvailabilityPorts): Promise<void> {
  const at = serviceAddress(lookup, random, server.service)
  const path = `/apis/${server.group}/${server.version}`
  const url = `https://${hostOf(at)}${path}`
  const failed = (why: string): Error => new Error(`failing or missing response from ${url}: ${why}`)
  if (!outbound) throw failed(`Get ${JSON.stringify(url)}: dial tcp: network is unreachable`)
  let status: number
  try {
    const endpoint = server.endpoint
    ;({ status } = await outbound.request(endpoint, { method: 'GET', path, at, timeoutMs, headers: userHeaders(aggregator) }))
  } catch (error) {
    throw failed(`Get ${JSON.stringify(url)}: ${reasonOf(error)}`)
  }
  if (status < 200 || status >= 300) throw failed(`bad status from ${url}: ${status}`)
}

/** Formats an address as a URL's host:port. */
export function hostOf({ host, port }: NetworkAddress): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}
