/**
 * Relates pods to their ResourceClaims (k8s.io/dynamic-resource-allocation's resourceclaim/resourceclaim.go). `withGroups` is the feature
 * gate DRAWorkloadResourceClaims. With it, a pod shares any claim that its PodGroup declares identically, and that claim is created and
 * reserved for the group.
 */

import { findNamed } from '../../../base/memo.js'
import type { Pod, PodResourceClaim } from '../types/core-v1.js'
import type { ResourceClaim, ResourceClaimConsumerReference } from '../types/resource-v1.js'
import type { PodGroup } from '../types/scheduling-v1alpha2.js'

const scheduling = 'scheduling.k8s.io'

/**
 * Resolves an entry of spec.resourceClaims to a ResourceClaim name. No name means that no claim is needed. Returns an error message if the
 * claim has not been generated yet.
 */
export function claimNameOf({ metadata, status }: Pod, claim: PodResourceClaim): { readonly name?: string | undefined } | string {
  if (claim.resourceClaimName !== undefined) return { name: claim.resourceClaimName }
  const generated = findNamed(status?.resourceClaimStatuses, claim.name)
  return generated ? { name: generated.resourceClaimName } : `pod "${metadata.namespace}/${metadata.name}": ResourceClaim not created yet`
}

/**
 * Returns an error message if a claim generated from a template is not owned by the pod or its group. A claim referenced by name may have
 * any owner.
 */
export function ownershipError(
  { resourceClaimName }: PodResourceClaim,
  pod: Pod,
  { metadata }: ResourceClaim,
  withGroups: boolean,
): string | undefined {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller)
  if (resourceClaimName !== undefined || owner?.uid === pod.metadata.uid) return undefined
  const group = withGroups ? pod.spec?.schedulingGroup?.podGroupName : undefined
  // The pod has only its group's name, not its UID.
  if (group !== undefined && owner?.kind === 'PodGroup' && owner.name === group && owner.apiVersion.startsWith(`${scheduling}/`))
    return undefined
  const owners = group === undefined ? 'Pod is not owner' : `neither Pod nor PodGroup ${group} is the owner`
  const { namespace, name } = pod.metadata
  return `ResourceClaim ${metadata.namespace}/${metadata.name} was not created for Pod ${namespace}/${name} (${owners})`
}

/** Reports whether the claim is reserved for the pod or group with this UID. */
export const isReservedFor = ({ status }: ResourceClaim, uid: string | undefined): boolean =>
  status?.reservedFor?.some((one) => one.uid === uid) ?? false

/** Reports whether the claim is reserved for the pod or its group. */
export function mayUse(claim: ResourceClaim, { metadata, spec }: Pod, withGroups: boolean): boolean {
  const group = withGroups ? spec?.schedulingGroup?.podGroupName : undefined
  return (
    isReservedFor(claim, metadata.uid) ||
    (group !== undefined && (claim.status?.reservedFor ?? []).some((one) => isGroup(one) && one.name === group))
  )
}

/** Reports whether a claim's consumer is a PodGroup. */
export const isGroup = ({ apiGroup, resource }: ResourceClaimConsumerReference): boolean =>
  apiGroup === scheduling && resource === 'podgroups'

/** Reports whether the group declares the same claim as the pod, and so shares it. */
export const isShared = (one: PodResourceClaim, group: PodGroup | undefined): boolean =>
  group?.spec.resourceClaims?.some(
    ({ name, resourceClaimName, resourceClaimTemplateName }) =>
      name === one.name && resourceClaimName === one.resourceClaimName && resourceClaimTemplateName === one.resourceClaimTemplateName,
  ) ?? false

/** Returns the consumer to reserve a pod's claim for: the group that shares the claim, or else the pod. */
export function consumerOf({ metadata }: Pod, sharing: PodGroup | undefined): ResourceClaimConsumerReference {
  const { name, uid = '' } = (sharing ?? { metadata }).metadata
  return sharing ? { apiGroup: scheduling, resource: 'podgroups', name, uid } : { resource: 'pods', name, uid }
}
