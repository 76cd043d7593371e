/** Why the published endpoints of a Service differ from its pods. */
import type { Endpoints, Pod, Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import type { ObjectName } from '../explanation.js'
import { workOf } from '../work.js'
import {
  core,
  type Finding,
  followName,
  type Inquiry,
  isActive,
  isOverdue,
  isReady,
  listed,
  type Rule,
  routine,
  selectedPods,
} from './inquiry.js'

const serviceLabel = 'kubernetes.io/service-name'

/** Returns the ready endpoints in the Service's EndpointSlices, or undefined if the user may not list the slices. */
async function readyEndpointsOf(inquiry: Inquiry, service: ObjectName): Promise<EndpointSlice['endpoints'] | undefined> {
  return (await inquiry.list<EndpointSlice>({ group: 'discovery.k8s.io', kind: 'EndpointSlice' }, service.namespace))
    ?.filter(({ metadata }) => metadata.labels?.[serviceLabel] === service.name)
    .flatMap(({ endpoints = [] }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false)
}

/** Returns the names of the pods that are ready but not in `published`, or in `published` but not ready. */
async function mispublished(inquiry: Inquiry, { metadata, spec }: Service, published: readonly string[]): Promise<string[]> {
  if (!(await inquiry.list(core('Pod'), metadata.namespace ?? ''))) return []
  const serves = (pod: Pod): boolean => isActive(pod) && Boolean(spec?.publishNotReadyAddresses ? pod.status?.podIP : isReady(pod))
  const pods = await selectedPods(inquiry, metadata.namespace ?? '', { matchLabels: spec?.selector ?? {} })
  const ready = new Set(pods.filter(serves).map((pod) => pod.metadata.name))
  const known = new Set(published)
  return [
    ...[...ready].filter((name) => !known.has(name)),
    ...[...known].filter((name) => !ready.has(name) && !spec?.publishNotReadyAddresses),
  ]
}

function outdated(object: ObjectName, pods: readonly string[], controller: string): Finding[] {
  const message = `does not reflect the state of Pod ${listed(pods)} in its addresses yet`
  return pods.length > 0
    ? [{ object, reason: 'EndpointsOutdated', message, awaits: workOf(controller, 'Pod', 'Service', 'EndpointSlice') }]
    : []
}

/** Reports EndpointSlices that do not match the ready pods yet. The Service must have a selector. */
export const slicesRule: Rule<Service> = async (inquiry, service, object) => {
  const published = (await readyEndpointsOf(inquiry, object))?.flatMap(({ targetRef }) => targetRef?.name ?? [])
  return published ? outdated(object, await mispublished(inquiry, service, published), 'endpointslice-controller') : []
}

export const withoutSelector: Rule<Service> = async (inquiry, { metadata }, object) => {
  if ((await readyEndpointsOf(inquiry, object))?.length !== 0) return []
  const endpoints = await inquiry.get<Endpoints>({ ...object, kind: 'Endpoints' })
  const isGiven = typeof endpoints === 'object' && endpoints.subsets?.some(({ addresses }) => addresses?.length)
  const awaits = isGiven ? workOf('endpointslice-mirroring-controller', 'Endpoints', 'EndpointSlice') : []
  const message = 'has no endpoints: it has no selector, and no EndpointSlice gives it a ready address'
  return [{ object, reason: 'NoSelector', message, stuck: isOverdue(inquiry, metadata.creationTimestamp), awaits }]
}

async function outdatedEndpoints(inquiry: Inquiry, service: Service, object: ObjectName): Promise<Finding[]> {
  if (Object.keys(service.spec?.selector ?? {}).length === 0 || service.spec?.type === 'ExternalName') return []
  const found = await inquiry.get<Endpoints>(object)
  if (found === 'forbidden') return []
  const { metadata, subsets = [] }: Partial<Endpoints> = found === 'absent' ? {} : found
  if (metadata?.annotations?.['endpoints.kubernetes.io/over-capacity']) return []
  const published = subsets.flatMap(({ addresses = [] }) => addresses).flatMap(({ targetRef }) => targetRef?.name ?? [])
  return outdated(object, await mispublished(inquiry, service, published), 'endpoints-controller')
}

/**
 * Checks the Service's legacy Endpoints object. Proxies read only EndpointSlices, so an outdated Endpoints object does not block the
 * Service. The findings are routine, which means that they are shown only if the Endpoints controller is impaired.
 */
export const serviceEndpointsRule: Rule<Service> = async (inquiry, service, object) => {
  const found = await outdatedEndpoints(inquiry, service, { ...object, kind: 'Endpoints' })
  return found.map((one) => routine(one.object, one.message, one.awaits ?? []))
}

export const endpointsRule: Rule<Endpoints> = async (inquiry, _, object) => {
  const name = { ...object, kind: 'Service' }
  const service = await inquiry.get<Service>(name)
  const waits = (await followName(inquiry, name)).filter(({ reason }) => reason !== 'EndpointsOutdated')
  return waits.length > 0 || typeof service !== 'object' ? waits : outdatedEndpoints(inquiry, service, object)
}

export const endpointSliceRule: Rule<EndpointSlice> = async (inquiry, { metadata }, object) => {
  const name = metadata.labels?.[serviceLabel]
  if (name) return followName(inquiry, { ...core('Service'), namespace: object.namespace, name })
  return [{ object, reason: 'NoTarget', message: `belongs to no Service, because it lacks the label ${serviceLabel}` }]
}
