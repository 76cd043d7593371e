/**
 * Removes consumers that are done from a claim's reservedFor. A claim without consumers is deallocated, and is deleted if its owning pod is
 * done.
 */

import { isGroup } from '../../api/devices/pod-claims.js'
import type { ResourceClaim, ResourceClaimConsumerReference } from '../../api/types/resource-v1.js'
import type { Informer } from '../../client/informer.js'
import { type ApiObject, resourceClaims } from '../../client/resources.js'
import { deleteDependent } from '../framework/dependents.js'
import { controllerOf } from '../framework/ownership.js'
import { getUncached } from '../framework/uncached.js'
import { isPodDone, type SyncContext } from './pod-claims.js'

/** Protects a claim while it has allocated devices. */
const finalizer = 'resource.kubernetes.io/delete-protection'

export async function releaseClaim(context: SyncContext, claim: ResourceClaim | undefined): Promise<void> {
  if (!claim) return
  const { kit, key, pods, claims } = context
  const consumers = claim.status?.reservedFor ?? []
  const remaining: ResourceClaimConsumerReference[] = []
  for (const consumer of consumers) if (await isNeededBy(context, claim, consumer)) remaining.push(consumer)
  const isProtected = claim.metadata.finalizers?.includes(finalizer) ?? false
  const isFree = remaining.length === 0 && isProtected && (consumers.length > 0 || claim.metadata.deletionTimestamp !== undefined)
  let current = claim
  if (remaining.length < consumers.length || (isFree && claim.status?.allocation)) {
    const { allocation, reservedFor: _before, ...rest } = claim.status ?? {}
    const status = { ...rest, ...(isFree ? {} : { allocation }), ...(remaining.length > 0 ? { reservedFor: remaining } : {}) }
    // The resourceVersion makes this fail if the claim has changed.
    current = await kit.client.updateStatus(resourceClaims, { ...claim, status })
    kit.writes.wrote(key, claims, current)
  }
  if (isFree) {
    const finalizers = current.metadata.finalizers?.filter((name) => name !== finalizer) ?? []
    current = await kit.client.update(resourceClaims, { ...current, metadata: { ...current.metadata, finalizers } })
    kit.writes.wrote(key, claims, current)
  }
  if (remaining.length > 0 || claim.metadata.deletionTimestamp) return
  // The garbage collector deletes the claim of a deleted pod, but a terminal pod can exist for a long time.
  const owner = controllerOf(claim)
  const pod = owner?.apiVersion === 'v1' && owner.kind === 'Pod' && pods.cache.get(`${claim.metadata.namespace}/${owner.name}`)
  if (pod && (pod.metadata.uid !== owner.uid || isPodDone(pod))) await deleteDependent(kit, key, claims, claim)
}

/** A consumer that is neither a pod nor a PodGroup is always kept. */
async function isNeededBy(context: SyncContext, claim: ResourceClaim, consumer: ResourceClaimConsumerReference): Promise<boolean> {
  const { pods, groups } = context
  if (groups && isGroup(consumer)) return consumerExists(context, groups, claim, consumer)
  if (consumer.apiGroup || consumer.resource !== 'pods') return true
  const pod = pods.cache.get(`${claim.metadata.namespace}/${consumer.name}`)
  return !(pod?.metadata.uid === consumer.uid && isPodDone(pod)) && consumerExists(context, pods, claim, consumer)
}

async function consumerExists<T extends ApiObject>(
  { kit, key }: SyncContext,
  { resource, cache }: Informer<T>,
  { metadata: { namespace = '' } }: ResourceClaim,
  { name, uid }: ResourceClaimConsumerReference,
): Promise<boolean> {
  // The cache may not have the consumer yet, and the scheduler may be about to bind it.
  return cache.get(`${namespace}/${name}`)?.metadata.uid === uid || Boolean(await getUncached(kit, key, resource, { namespace, name, uid }))
}
