/**
 * A pure function that computes the fewest changes that bring a Service's EndpointSlices up to date (staging/src/k8s.io/endpointslice
 * reconciler.go).
 *
 * Endpoints are grouped by address type and ports, because a named target port can differ between pods. An existing endpoint stays in its
 * slice. New endpoints go where they cost the fewest writes.
 */

import { assert, defined } from '../../../base/assert.js'
import { zoneLabel } from '../../../base/cluster-names.js'
import { areDistinct, grouped } from '../../../base/lists.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { oncePerNamedPorts, targetPortOf } from '../../api/meta/service-ports.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Node, Pod, Service } from '../../api/types/core-v1.js'
import type { Endpoint, EndpointPort, EndpointSlice } from '../../api/types/discovery-v1.js'
import { controllerReference } from '../framework/ownership.js'
import { isPodReady } from '../framework/pods.js'
import { endpointHostname, isEndpointPod, isHeadless, isIpv6, podIps } from '../framework/service-endpoints.js'

export const serviceNameLabel = 'kubernetes.io/service-name'
export const managedByLabel = 'endpointslice.kubernetes.io/managed-by'
export const managedBy = 'endpointslice-controller.k8s.io'
const headlessLabel = 'service.kubernetes.io/headless'
const endpointsPerSliceDefault = 100

export interface ObservedService {
  readonly service: Service
  /** The pods that the Service selects. */
  readonly pods: readonly Pod[]
  readonly nodeOf: (name: string) => Node | undefined
  /** The Service's slices that this controller manages. */
  readonly slices: readonly EndpointSlice[]
  /** The most endpoints per slice. */
  readonly endpointsMax?: number | undefined
  /** Replaces the hints of spec.trafficDistribution on the endpoints of one address type. */
  readonly assignHints?: ((endpoints: Endpoint[], addressType: string) => void) | undefined
}

export interface SlicePlan {
  readonly create: readonly EndpointSlice[]
  readonly update: readonly EndpointSlice[]
  readonly remove: readonly EndpointSlice[]
}

type AddressType = 'IPv4' | 'IPv6'

/** Endpoints that have the same ports. */
interface PortGroup {
  readonly ports: EndpointPort[]
  readonly endpoints: Map<string, Endpoint>
}

export function planSlices(observed: ObservedService): SlicePlan {
  const { service, endpointsMax = endpointsPerSliceDefault } = observed
  const live = observed.slices.filter(({ metadata }) => !metadata.deletionTimestamp)
  // The garbage collector is about to delete the slices of an earlier Service with this name, so they are not reused.
  const isOwned = ({ metadata }: EndpointSlice) => metadata.ownerReferences?.some(({ uid }) => uid === service.metadata.uid)
  const slices = live.filter(isOwned)
  const create: EndpointSlice[] = []
  const update: EndpointSlice[] = []
  const remove = live.filter((slice) => !isOwned(slice))
  const types = addressTypesOf(service)
  for (const slice of slices) if (!types.includes(slice.addressType as AddressType)) remove.push(slice)
  for (const type of types) {
    const existing = slices.filter(({ addressType }) => addressType === type)
    const groups = groupByPorts(observed, type)
    observed.assignHints?.(
      [...groups.values()].flatMap(({ endpoints }) => [...endpoints.values()]),
      type,
    )
    if (groups.size === 0) groups.set('', { ports: [], endpoints: new Map() })
    const unused = new Set(existing)
    const byPorts = grouped(existing, ({ ports }) => portsKey(ports ?? []))
    for (const [key, group] of groups) {
      const ofGroup = byPorts.get(key) ?? []
      for (const slice of ofGroup) unused.delete(slice)
      const plan = planGroup({ service, type, endpointsMax }, group, ofGroup)
      for (const slice of plan.create) {
        // Rewriting an obsolete slice, such as the empty placeholder, takes one request instead of two.
        const obsolete = [...unused].find(({ ports }) => !groups.has(portsKey(ports ?? [])))
        if (obsolete) {
          unused.delete(obsolete)
          update.push({ ...slice, metadata: { ...obsolete.metadata, labels: slice.metadata.labels } })
        } else if (!service.metadata.deletionTimestamp) create.push(slice)
      }
      update.push(...plan.update)
      remove.push(...plan.remove)
    }
    remove.push(...unused)
  }
  assertOutcome(observed, live, { create, update, remove })
  return { create, update, remove }
}

/** Asserts what the slices hold once the plan has been applied to the `live` ones. */
function assertOutcome(observed: ObservedService, live: readonly EndpointSlice[], { create, update, remove }: SlicePlan): void {
  const changed = new Set([...update, ...remove].map(({ metadata }) => metadata.name))
  assert(changed.size === update.length + remove.length, 'a slice is written once')
  // A Service that is being deleted gets no new slices.
  if (observed.service.metadata.deletionTimestamp) return
  const after = grouped([...live.filter(({ metadata }) => !changed.has(metadata.name)), ...update, ...create], (one) => one.addressType)
  const types = addressTypesOf(observed.service)
  assert(after.size === types.length, 'the slices have the address types of their Service')
  const backends = observed.pods.filter((pod) => !isPodTerminal(pod) && !lacksNode(observed, pod))
  for (const type of types) {
    const wanted = backends.filter((pod) => podIps(pod).some((ip) => isIpv6(ip) === (type === 'IPv6')))
    const listed = defined(after.get(type), 'every address type has a slice').flatMap(({ endpoints }) => endpoints ?? [])
    assert(listed.length === wanted.length && areDistinct(listed.map(endpointKey)), 'every pod with an address is in exactly one slice')
  }
}

/** Returns the address types of the Service's IP families. A headless Service without families gets IPv4. */
function addressTypesOf({ spec }: Service): AddressType[] {
  const families = spec?.ipFamilies ?? []
  if (families.length > 0) return families as AddressType[]
  return spec?.clusterIP && spec.clusterIP !== 'None' && isIpv6(spec.clusterIP) ? ['IPv6'] : ['IPv4']
}

/** Reports whether the pod is left out because its node is gone. It looks ready until the pod garbage collector removes it. */
export function lacksNode({ service, nodeOf }: ObservedService, pod: Pod): boolean {
  return isEndpointPod(pod, true) && !service.spec?.publishNotReadyAddresses && !nodeOf(pod.spec?.nodeName ?? '')
}

function groupByPorts(observed: ObservedService, type: AddressType): Map<string, PortGroup> {
  const { service, pods, nodeOf } = observed
  const groups = new Map<string, PortGroup>()
  const groupOf = oncePerNamedPorts((pod) => {
    const ports = portsOf(service, pod)
    const key = portsKey(ports)
    const group = groups.get(key) ?? { ports, endpoints: new Map<string, Endpoint>() }
    groups.set(key, group)
    return group
  })
  for (const pod of pods) {
    const addresses = podIps(pod).filter((ip) => isIpv6(ip) === (type === 'IPv6'))
    if (!isEndpointPod(pod, true) || addresses.length === 0 || lacksNode(observed, pod)) continue
    const endpoint = endpointOf(service, pod, addresses, nodeOf(pod.spec?.nodeName ?? ''))
    groupOf(pod).endpoints.set(endpointKey(endpoint), endpoint)
  }
  return groups
}

function portsOf({ spec }: Service, pod: Pod): EndpointPort[] {
  return (spec?.ports ?? []).flatMap((port) => {
    const number = targetPortOf(pod, port)
    if (number === undefined) return []
    return [
      {
        name: port.name ?? '',
        protocol: port.protocol ?? 'TCP',
        port: number,
        ...(port.appProtocol === undefined ? {} : { appProtocol: port.appProtocol }),
      },
    ]
  })
}

function portsKey(ports: readonly EndpointPort[]): string {
  return ports
    .map(({ name = '', protocol = 'TCP', port, appProtocol = '' }) => `${name} ${protocol} ${port} ${appProtocol}`)
    .sort()
    .join()
}

function endpointOf(service: Service, pod: Pod, addresses: string[], node: Node | undefined): Endpoint {
  const serving = isPodReady(pod)
  const terminating = pod.metadata.deletionTimestamp !== undefined
  const ready = service.spec?.publishNotReadyAddresses === true || (serving && !terminating)
  const hostname = endpointHostname(pod, service)
  const zone = node?.metadata.labels?.[zoneLabel]
  const { name, namespace, uid } = pod.metadata
  const nodeName = pod.spec?.nodeName
  const hints = ready ? hintsOf(service, zone, nodeName) : undefined
  return {
    addresses,
    conditions: { ready, serving, terminating },
    ...(hostname === undefined ? {} : { hostname }),
    targetRef: { kind: 'Pod', namespace, name, uid },
    ...(nodeName ? { nodeName } : {}),
    ...(zone ? { zone } : {}),
    ...(hints ? { hints } : {}),
  }
}

/** Implements spec.trafficDistribution: hints each endpoint for clients in its own zone or on its own node (KEP-3015). */
function hintsOf({ spec }: Service, zone: string | undefined, nodeName: string | undefined): Endpoint['hints'] {
  const forZones = zone ? { forZones: [{ name: zone }] } : undefined
  switch (spec?.trafficDistribution) {
    case 'PreferClose':
    case 'PreferSameZone':
      return forZones
    case 'PreferSameNode':
      return nodeName ? { ...forZones, forNodes: [{ name: nodeName }] } : forZones
    default:
      return undefined
  }
}

function endpointKey({ targetRef, addresses }: Endpoint): string {
  return targetRef?.uid ?? addresses.join()
}

function planGroup(
  { service, type, endpointsMax }: { readonly service: Service; readonly type: AddressType; readonly endpointsMax: number },
  { ports, endpoints }: PortGroup,
  existing: readonly EndpointSlice[],
): SlicePlan {
  const missing = new Map(endpoints)
  const kept = existing.map((slice) => ({
    slice,
    endpoints: (slice.endpoints ?? []).flatMap((old) => {
      const wanted = missing.get(endpointKey(old))
      if (!wanted) return []
      missing.delete(endpointKey(old))
      return [wanted]
    }),
  }))
  const rest = [...missing.values()]
  const fullestFirst = [...kept].sort((a, b) => b.endpoints.length - a.endpoints.length)
  // The slices that change anyway are filled first.
  if (rest.length > 0)
    for (const one of fullestFirst.filter(({ slice, endpoints }) => !semanticallyEqual(slice.endpoints, endpoints)))
      one.endpoints.push(...rest.splice(0, Math.max(0, endpointsMax - one.endpoints.length)))
  const create: EndpointSlice[] = []
  const update: EndpointSlice[] = []
  const remove: EndpointSlice[] = []
  while (rest.length > 0) {
    // One new slice is cheaper than updating several, so another slice is used only if it takes all that remain.
    const roomy = fullestFirst.find((one) => one.endpoints.length + rest.length <= endpointsMax)
    if (roomy) roomy.endpoints.push(...rest.splice(0))
    else create.push(newSlice(service, type, ports, rest.splice(0, endpointsMax)))
  }
  const empty = kept.filter((one) => one.endpoints.length === 0)
  // A Service without endpoints keeps one empty placeholder slice.
  const placeholder = endpoints.size === 0 ? empty[0] : undefined
  if (endpoints.size === 0 && !placeholder) create.push(newSlice(service, type, ports, []))
  for (const one of kept) {
    if (one.endpoints.length === 0 && one !== placeholder) {
      remove.push(one.slice)
      continue
    }
    const metadata = { ...one.slice.metadata, labels: labelsOf(service), ownerReferences: [controllerReference(service)] }
    if (!semanticallyEqual(one.slice.endpoints, one.endpoints) || !semanticallyEqual(one.slice.metadata.labels, metadata.labels))
      update.push({ ...one.slice, metadata, endpoints: one.endpoints, ports })
  }
  return { create, update, remove }
}

function newSlice(service: Service, addressType: AddressType, ports: EndpointPort[], endpoints: Endpoint[]): EndpointSlice {
  const { name, namespace } = service.metadata
  const metadata = {
    name: '',
    generateName: `${name}-`,
    namespace,
    labels: labelsOf(service),
    ownerReferences: [controllerReference(service)],
  }
  return { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata, addressType, endpoints, ports }
}

function labelsOf(service: Service): Record<string, string> {
  return {
    ...Object.fromEntries(Object.entries(service.metadata.labels ?? {}).filter(([key]) => key !== headlessLabel)),
    [serviceNameLabel]: service.metadata.name,
    [managedByLabel]: managedBy,
    ...(isHeadless(service) ? { [headlessLabel]: '' } : {}),
  }
}
