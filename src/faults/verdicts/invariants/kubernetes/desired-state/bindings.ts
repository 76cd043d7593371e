/** A Service has the endpoints of the pods that it selects, and a claim has a volume if one matches. */
import { labelsQuery } from '../../../../../kubernetes/api/meta/labels.js'
import { targetPortOf } from '../../../../../kubernetes/api/meta/service-ports.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import type { Endpoints, PersistentVolume, PersistentVolumeClaim, Pod, Service } from '../../../../../kubernetes/api/types/core-v1.js'
import type { EndpointSlice } from '../../../../../kubernetes/api/types/discovery-v1.js'
import type { StorageClass } from '../../../../../kubernetes/api/types/storage-v1.js'
import { findVolume, isVolumeOfClaim, volumeMismatchReason } from '../../../../../kubernetes/api/volumes/matching.js'
import { type ClusterState, describeObject } from '../../cluster-state.js'
import type { Finding } from '../../invariant.js'
import type { Write } from '../idempotence.js'
import { isReady } from '../pods.js'
import { isSetByUser } from '../specs.js'
import { beside, differences, isTerminating, nameOf, type Rules, selected } from './rule.js'

const endpointText = (ip: string | undefined, port: number | undefined, ready: boolean | undefined): string =>
  `${ip}:${port}${ready ? '' : ' (not ready)'}`

function listedInSlices(service: Service, manager: string, cluster: ClusterState): string[] {
  const query = labelsQuery({ 'kubernetes.io/service-name': nameOf(service), 'endpointslice.kubernetes.io/managed-by': manager })
  return selected(query, beside<EndpointSlice>(service, 'discovery.k8s.io/EndpointSlice', cluster))
    .filter((slice) => slice.addressType === 'IPv4' && !isTerminating(slice))
    .flatMap(({ endpoints, ports }) =>
      (endpoints ?? []).flatMap(({ addresses, conditions }) =>
        (ports ?? []).map(({ port }) => endpointText(addresses[0], port, conditions?.ready)),
      ),
    )
}

const listedInEndpoints = (endpoints: Endpoints | undefined): string[] =>
  (endpoints?.subsets ?? []).flatMap(({ addresses = [], notReadyAddresses = [], ports = [] }) =>
    [...addresses, ...notReadyAddresses].flatMap((one) => ports.map(({ port }) => endpointText(one.ip, port, addresses.includes(one)))),
  )

function* service(owner: Service, cluster: ClusterState): Iterable<string> {
  const { metadata, spec = {} } = owner
  if (spec.type === 'ExternalName') return
  const endpoints = cluster.get<Endpoints>('Endpoints', metadata.namespace, metadata.name)
  const mirrored = listedInSlices(owner, 'endpointslicemirroring-controller.k8s.io', cluster)
  if (!spec.selector) {
    if (!endpoints || !isTerminating(endpoints)) yield* differences({ 'what is mirrored': [mirrored, listedInEndpoints(endpoints)] })
    return
  }
  const pods = selected(labelsQuery(spec.selector), beside<Pod>(owner, 'Pod', cluster)).filter(
    (pod) => pod.status?.podIP && !isPodTerminal(pod),
  )
  const endpointsOf = (pod: Pod): string[] =>
    (spec.ports ?? [])
      .flatMap((port) => targetPortOf(pod, port) ?? [])
      .map((port) => endpointText(pod.status?.podIP, port, spec.publishNotReadyAddresses || (isReady(pod) && !isTerminating(pod))))
  yield* differences({
    'what is mirrored': [mirrored, []],
    'what its EndpointSlices list': [listedInSlices(owner, 'endpointslice-controller.k8s.io', cluster), pods.flatMap(endpointsOf)],
  })
  // As upstream, the controller does not watch for a user's change to the Endpoints.
  if (endpoints && isSetByUser(endpoints, 'subsets')) return
  const listed = pods.filter((pod) => spec.publishNotReadyAddresses || !isTerminating(pod))
  yield* differences({ 'what its Endpoints list': [listedInEndpoints(endpoints), listed.flatMap(endpointsOf)] })
}

const isBindCompleted = ({ metadata }: PersistentVolumeClaim): boolean => Boolean(metadata.annotations?.['pv.kubernetes.io/bind-completed'])

function* claim(owner: PersistentVolumeClaim, cluster: ClusterState): Iterable<string> {
  const { metadata, spec = {}, status } = owner
  const volumes = cluster.all<PersistentVolume>('PersistentVolume')
  const named = volumes.find((volume) => nameOf(volume) === spec.volumeName)
  if (isBindCompleted(owner)) {
    const isLost = !named || (named.spec?.claimRef !== undefined && named.spec.claimRef.uid !== metadata.uid)
    yield* differences({ 'its phase': [status?.phase, isLost ? 'Lost' : 'Bound'] })
    if (!isLost) yield* differences({ 'the claim of its volume': [named.spec?.claimRef?.uid, metadata.uid] })
    return
  }
  yield* differences({ 'its phase': [status?.phase, 'Pending'] })
  const classes = cluster.all<StorageClass>('storage.k8s.io/StorageClass')
  const ownClass = classes.find((one) => nameOf(one) === spec.storageClassName)
  if (spec.volumeName) {
    const isFree = named && (named.spec?.claimRef ? isVolumeOfClaim(named, owner) : !volumeMismatchReason(named, owner))
    if (isFree) yield `is not bound to ${spec.volumeName}, which it names`
    return
  }
  const waitsForPod = ownClass?.volumeBindingMode === 'WaitForFirstConsumer'
  const match = findVolume({ claim: owner, volumes, preBoundOnly: waitsForPod })
  if (match) yield `is not bound, although ${nameOf(match)} matches`
  const isDefault = ({ metadata }: StorageClass): boolean =>
    metadata.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true'
  if (spec.storageClassName === undefined && classes.some(isDefault)) yield 'has not got the default class'
  const isProvidable = !waitsForPod && !spec.selector && spec.volumeMode !== 'Block'
  if (isProvidable && ownClass?.provisioner === 'kubernetes.io/host-path') yield 'is not bound, although its class has a provisioner'
}

function* volume({ metadata, spec = {}, status }: PersistentVolume, cluster: ClusterState): Iterable<string> {
  const uid = spec.claimRef?.uid
  const owner = uid ? cluster.byUid<PersistentVolumeClaim>(uid) : undefined
  if (!uid) yield* differences({ 'its phase': [status?.phase, 'Available'] })
  else if (!owner && status?.phase !== 'Failed') yield* differences({ 'its phase': [status?.phase, 'Released'] })
  else if (owner?.spec?.volumeName === metadata.name) {
    yield* differences({ 'its phase': [status?.phase, 'Bound'] })
    if (!owner.status?.capacity) yield 'is bound to a claim without a capacity'
  }
}

/**
 * Checks the write that binds a volume, because the final state cannot show who chose it. As upstream, the modes may differ if a user has
 * made the claim and the volume name each other, or if a claim that was bound before takes a volume of the same name.
 */
export function wrongBindings({ type, object, previous }: Write, cluster: ClusterState): Finding[] {
  if (type === 'DELETED' || object.kind !== 'PersistentVolume') return []
  const { claimRef, volumeMode } = (object as PersistentVolume).spec ?? {}
  const before = (previous as PersistentVolume | undefined)?.spec?.claimRef
  const owner = claimRef?.uid === before?.uid ? undefined : cluster.byUid<PersistentVolumeClaim>(claimRef?.uid ?? '')
  if (!owner || isBindCompleted(owner) || (before && owner.spec?.volumeName === nameOf(object))) return []
  const messages = differences({ 'its volumeMode': [volumeMode, owner.spec?.volumeMode] })
  return [...messages].map((message) => ({ objects: [describeObject(object)], message }))
}

export const bindingRules: Rules = { Service: service, PersistentVolumeClaim: claim, PersistentVolume: volume }
