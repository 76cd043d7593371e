/** Reconciles a pod's ResourceClaims: creates them from templates, and reserves them for a pod that is already bound to a node. */

import { CodedError } from '../../../base/errors.js'
import { findNamed } from '../../../base/memo.js'
import { consumerOf, isShared, mayUse, ownershipError } from '../../api/devices/pod-claims.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Pod, PodResourceClaim } from '../../api/types/core-v1.js'
import type { ResourceClaim } from '../../api/types/resource-v1.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, pods as podsResource, resourceClaims } from '../../client/resources.js'
import type { ControllerKit } from '../framework/controller.js'
import { keysOfGroup } from '../framework/pods.js'
import { createClaim, ensureClaims, fieldManager, type TemplateContext } from './templates.js'

/** The key and caches of one reconcile. */
export interface SyncContext {
  readonly kit: ControllerKit
  readonly key: string
  readonly pods: Informer<Pod>
  readonly claims: Informer<ResourceClaim>
  /** Undefined unless the DRAWorkloadResourceClaims feature gate is on. */
  readonly groups: Informer<PodGroup> | undefined
}
type PodSyncContext = SyncContext & TemplateContext

/** Reports whether none of the pod's containers runs or ever will. */
export const isPodDone = (pod: Pod): boolean => isPodTerminal(pod) || (pod.metadata.deletionTimestamp !== undefined && !pod.spec?.nodeName)

/** Returns the name of the ResourceClaim for an entry of spec.resourceClaims, or undefined if it is not created yet or not needed. */
function nameOf({ status }: Pick<Pod, 'status'> | PodGroup, { name, resourceClaimName }: PodResourceClaim): string | undefined {
  return resourceClaimName ?? findNamed(status?.resourceClaimStatuses, name)?.resourceClaimName
}

/** Returns the names of the owner's known claims, including the one that the scheduler creates for extended resources. */
export function namesOfClaims(owner: Pod | PodGroup): string[] {
  const names = (owner.spec?.resourceClaims ?? []).flatMap((claim) => nameOf(owner, claim) ?? [])
  const extended = (owner as Pod).status?.extendedResourceClaimStatus?.resourceClaimName
  return [...new Set(extended ? [...names, extended] : names)]
}

export async function syncPod(context: PodSyncContext, pod: Pod | undefined): Promise<void> {
  if (!pod || pod.metadata.deletionTimestamp || isPodDone(pod)) return
  const { kit, key, pods } = context
  const group = groupOf(context, pod)
  const resourceClaimStatuses = await ensureClaims(context, pod, 'PodResourceClaim', pod.spec?.resourceClaims, (one) =>
    ensureClaim(context, pod, group, one),
  )
  if (resourceClaimStatuses.length > 0) {
    const { name, namespace = '' } = pod.metadata
    const entry = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace }, status: { resourceClaimStatuses } }
    kit.writes.wrote(
      key,
      pods,
      await kit.client.apply(podsResource, entry, { namespace, subresource: 'status', fieldManager, force: true }),
    )
    return
  }
  if (pod.spec?.nodeName) await reserve(context, pod, group)
}

/** Returns the pod's PodGroup if groups can have claims. Throws 'NotFound' if it is missing, because the pod's claims depend on it. */
function groupOf({ groups }: SyncContext, pod: Pod): PodGroup | undefined {
  const [key] = groups ? keysOfGroup(pod) : []
  if (key === undefined) return undefined
  const group = groups?.cache.get(key)
  if (group) return group
  const missing = `podgroup.scheduling.k8s.io "${pod.spec?.schedulingGroup?.podGroupName}" not found`
  throw new CodedError('NotFound', `get PodGroup for Pod ${keyOf(pod)}: ${missing}`)
}

/** Returns a claim name to add to the pod's status, creating the claim if needed. Returns undefined if the status needs no change. */
async function ensureClaim(
  context: PodSyncContext,
  pod: Pod,
  group: PodGroup | undefined,
  wanted: PodResourceClaim,
): Promise<string | undefined> {
  const { name, resourceClaimTemplateName: templateName } = wanted
  if (templateName === undefined) return undefined
  const entry = findNamed(pod.status?.resourceClaimStatuses, name)
  // A status entry without a claim name means that no claim is needed.
  if (entry && !entry.resourceClaimName) return undefined
  const known = entry && context.claims.cache.get(`${pod.metadata.namespace}/${entry.resourceClaimName}`)
  if (known && ownershipError(wanted, pod, known, context.groups !== undefined) === undefined) return undefined
  if (!group || !isShared(wanted, group)) return createClaim(context, pod, name, templateName)
  // A shared claim is created for the PodGroup, and its name comes from the group's status.
  const shared = nameOf(group, wanted)
  return shared === entry?.resourceClaimName ? undefined : shared
}

/** Reserves allocated claims for a pod that was bound without the scheduler. */
async function reserve({ kit, key, claims, groups }: PodSyncContext, pod: Pod, group: PodGroup | undefined): Promise<void> {
  const { namespace } = pod.metadata
  for (const one of pod.spec?.resourceClaims ?? []) {
    const claim = claims.cache.get(`${namespace}/${nameOf(pod, one)}`)
    if (!claim?.status?.allocation || mayUse(claim, pod, groups !== undefined)) continue
    const { reservedFor = [] } = claim.status
    const status = { ...claim.status, reservedFor: [...reservedFor, consumerOf(pod, isShared(one, group) ? group : undefined)] }
    kit.writes.wrote(key, claims, await kit.client.updateStatus(resourceClaims, { ...claim, status }))
    kit.queue.add(`claim:${keyOf(claim)}`)
  }
}
