/**
 * A pure function that computes the fewest changes that make EndpointSlices mirror an Endpoints object
 * (pkg/controller/endpointslicemirroring reconciler.go). There is one slice for each set of ports and IP family.
 */

import { grouped } from '../../../base/lists.js'
import { canonicalJson, semanticallyEqual } from '../../api/meta/equality.js'
import type { EndpointAddress, EndpointSubset, Endpoints } from '../../api/types/core-v1.js'
import type { Endpoint, EndpointPort, EndpointSlice } from '../../api/types/discovery-v1.js'
import { formatIp, parseIp } from '../../api/validation/ip.js'
import { controllerReference } from '../framework/ownership.js'
import { repackedAddressCount, repackSubsets } from '../framework/subsets.js'

export const managedByLabel = 'endpointslice.kubernetes.io/managed-by'
export const serviceNameLabel = 'kubernetes.io/service-name'
export const managedBy = 'endpointslicemirroring-controller.k8s.io'
/** --mirroring-max-endpoints-per-subset */
export const addressesMax = 1000
/** More than fit in one object. Only subsets that share ports can exceed it, because their addresses are repeated for each port. */
export const totalAddressesMax = 200_000
/** Annotations that describe the Endpoints object itself and are not mirrored. */
const ownAnnotations = ['endpoints.kubernetes.io/last-change-trigger-time', 'kubectl.kubernetes.io/last-applied-configuration']

export interface MirrorPlan {
  readonly create: readonly EndpointSlice[]
  readonly update: readonly EndpointSlice[]
  readonly remove: readonly EndpointSlice[]
  /** The number of addresses that are not valid IPs. */
  readonly invalid: number
  /** The number of addresses skipped because their subset exceeds `addressesMax`. */
  readonly skipped: number
  /** The Endpoints exceed `totalAddressesMax`, so their slices stay as they are. */
  readonly isTooLarge?: boolean
}

interface Group {
  readonly ports: EndpointPort[]
  readonly addressType: string
  readonly endpoints: Map<string, Endpoint>
}

/** `slices` are the existing mirrors of `source`. */
export function planMirror(source: Endpoints, slices: readonly EndpointSlice[]): MirrorPlan {
  if (repackedAddressCount(source.subsets ?? []) > totalAddressesMax)
    return { create: [], update: [], remove: [], invalid: 0, skipped: 0, isTooLarge: true }
  const { groups, invalid, skipped } = wantedGroups(repackSubsets(source.subsets ?? []))
  const metadata = sliceMetadata(source)
  const missing: EndpointSlice[] = []
  const create: EndpointSlice[] = []
  const update: EndpointSlice[] = []
  const unused = new Set(slices)
  const byGroup = grouped(slices, (one) => groupKey(one.addressType, one.ports ?? []))
  for (const [key, group] of groups) {
    const slice = byGroup.get(key)?.[0]
    const wanted = sliceOf(metadata, group)
    if (!slice) missing.push(wanted)
    else if (!isUpToDate(slice, wanted)) update.push(updated(slice, wanted))
    if (slice) unused.delete(slice)
  }
  // Reuse a slice that would be deleted, so that watchers see an update instead of a gap.
  const spare = grouped([...unused].reverse(), ({ addressType }) => addressType)
  for (const wanted of missing) {
    const old = spare.get(wanted.addressType)?.pop()
    if (old) {
      unused.delete(old)
      update.push(updated(old, wanted))
    } else create.push(wanted)
  }
  return { create, update, remove: [...unused], invalid, skipped }
}

function wantedGroups(subsets: readonly EndpointSubset[]): { groups: Map<string, Group>; invalid: number; skipped: number } {
  const groups = new Map<string, Group>()
  let invalid = 0
  let skipped = 0
  for (const { addresses = [], notReadyAddresses = [], ports: given = [] } of subsets) {
    const ports = given.map(({ name = '', port, protocol = 'TCP', appProtocol }) => ({
      name,
      port,
      protocol,
      ...(appProtocol ? { appProtocol } : {}),
    }))
    const keys = { IPv4: groupKey('IPv4', ports), IPv6: groupKey('IPv6', ports) }
    let taken = 0
    const take = (address: EndpointAddress, ready: boolean): void => {
      const ip = parseIp(address.ip)
      if (!ip) invalid++
      else if (taken === addressesMax) skipped++
      else {
        taken++
        const addressType = ip.family === 4 ? 'IPv4' : 'IPv6'
        const key = keys[addressType]
        const group = groups.get(key) ?? { ports, addressType, endpoints: new Map<string, Endpoint>() }
        groups.set(key, group)
        const endpoint = endpointOf(address, formatIp(ip), ready)
        group.endpoints.set(endpointKey(endpoint), endpoint)
      }
    }
    for (const address of addresses) take(address, true)
    for (const address of notReadyAddresses) take(address, false)
  }
  return { groups, invalid, skipped }
}

function endpointOf({ targetRef, nodeName, hostname }: EndpointAddress, ip: string, ready: boolean): Endpoint {
  return {
    addresses: [ip],
    conditions: { ready },
    ...(targetRef ? { targetRef } : {}),
    ...(nodeName ? { nodeName } : {}),
    ...(hostname ? { hostname } : {}),
  }
}

const endpointKey = ({ addresses, targetRef, hostname }: Endpoint): string => canonicalJson([addresses, targetRef, hostname])

function groupKey(addressType: string, ports: readonly EndpointPort[]): string {
  const texts = ports.map(({ name = '', port, protocol = 'TCP', appProtocol = '' }) => `${name} ${port} ${protocol} ${appProtocol}`)
  return [addressType, ...texts.sort()].join()
}

function sliceMetadata(source: Endpoints): EndpointSlice['metadata'] {
  const { name, namespace, labels, annotations = {} } = source.metadata
  return {
    name: '',
    generateName: `${name}-`,
    namespace,
    labels: { ...labels, [serviceNameLabel]: name, [managedByLabel]: managedBy },
    annotations: Object.fromEntries(Object.entries(annotations).filter(([key]) => !ownAnnotations.includes(key))),
    ownerReferences: [controllerReference(source)],
  }
}

function sliceOf(metadata: EndpointSlice['metadata'], { ports, addressType, endpoints }: Group): EndpointSlice {
  return { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata, addressType, ports, endpoints: [...endpoints.values()] }
}

function isUpToDate(slice: EndpointSlice, wanted: EndpointSlice): boolean {
  const texts = ({ endpoints }: EndpointSlice) => (endpoints ?? []).map(canonicalJson).sort()
  const metadataOf = ({ metadata }: EndpointSlice) => [metadata.labels, metadata.annotations, metadata.ownerReferences]
  return semanticallyEqual(texts(slice), texts(wanted)) && semanticallyEqual(metadataOf(slice), metadataOf(wanted))
}

function updated(slice: EndpointSlice, { metadata, endpoints, ports }: EndpointSlice): EndpointSlice {
  const { labels, annotations, ownerReferences } = metadata
  return { ...slice, metadata: { ...slice.metadata, labels, annotations, ownerReferences }, endpoints, ports }
}
