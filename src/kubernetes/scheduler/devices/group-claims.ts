/**
 * Handles the ResourceClaims that pods share through their PodGroup: reserving them for the group, and releasing them when the group is
 * unschedulable.
 */
import { claimNameOf, consumerOf, isReservedFor, isShared } from '../../api/devices/pod-claims.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ResourceClaim, ResourceClaimConsumerReference } from '../../api/types/resource-v1.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import { keyOf } from '../../client/resources.js'
import type { Handle } from '../framework/plugin.js'
import type { DeviceLedger } from './ledger.js'
import { unreserve } from './writes.js'

/** Returns the pod's PodGroup if groups can have claims, or a message for the user if the group does not exist. */
export function groupOf({ metadata, spec }: Pod, { podGroups }: DeviceLedger): PodGroup | undefined | string {
  const name = spec?.schedulingGroup?.podGroupName
  if (!podGroups || name === undefined) return undefined
  return podGroups.get(`${metadata.namespace}/${name}`) ?? `podgroup.scheduling.k8s.io ${JSON.stringify(name)} not found`
}

/** Reports whether this claim of the pod is shared with its group. */
const isOfGroup = (pod: Pod, { metadata }: ResourceClaim, group: PodGroup | undefined): boolean =>
  pod.spec?.resourceClaims?.some((one) => {
    const entry = claimNameOf(pod, one)
    return typeof entry !== 'string' && entry.name === metadata.name && isShared(one, group)
  }) ?? false

/** Returns the consumer to reserve the claim for: the group if the claim is shared, and otherwise the pod. */
export const consumerOfClaim = (pod: Pod, claim: ResourceClaim, group: PodGroup | undefined): ResourceClaimConsumerReference =>
  consumerOf(pod, isOfGroup(pod, claim, group) ? group : undefined)

/** Returns the pod's claims. A shared claim includes the allocation that is in flight for another pod of the group. */
export const withInFlightAllocations = (
  pod: Pod,
  claims: readonly ResourceClaim[],
  group: PodGroup | undefined,
  ledger: DeviceLedger,
): ResourceClaim[] => claims.map((claim) => (isOfGroup(pod, claim, group) && ledger.inFlight(claim.metadata.uid ?? '')) || claim)

/**
 * If no pod of the group has a node, unreserves one of its claims, whose devices may be on nodes that the pods cannot use. Returns that
 * claim, if any.
 */
export function unreserveOne(handle: Handle, { metadata, spec, status }: PodGroup): ResourceClaim | undefined {
  const { name: group, namespace, uid = '' } = metadata
  const isMember = ({ pod }: { readonly pod: Pod }): boolean =>
    pod.metadata.namespace === namespace && pod.spec?.schedulingGroup?.podGroupName === group
  if (handle.snapshot().nodes.some(({ pods }) => [...pods.values()].some(isMember))) return undefined
  for (const one of spec.resourceClaims ?? []) {
    const name = one.resourceClaimName ?? status?.resourceClaimStatuses?.find((entry) => entry.name === one.name)?.resourceClaimName
    const claim = handle.devices().claim(`${namespace}/${name}`)
    if (!claim?.status?.allocation || !isReservedFor(claim, uid)) continue
    handle.background(`unreserve ${keyOf(claim)}`, () => unreserve(handle, claim, uid))
    return claim
  }
  return undefined
}
