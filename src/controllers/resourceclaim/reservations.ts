/** Takes a claim back from Pods that need it no more: its devices are free when nobody does, and a Pod's own claim goes. */

import { isGroup } from '../../api/devices/pod-claims.js'
import type { ResourceClaim, ResourceClaimConsumerReference } from '../../api/types/resource-v1.js'
import type { Informer } from '../../client/informer.js'
import { type ApiObject, resourceClaims } from '../../client/resources.js'
import { deleteDependent } from '../framework/dependents.js'
import { controllerOf } from '../framework/ownership.js'
import { getUncached } from '../framework/uncached.js'
import { isPodDone, type Work } from './pod-claims.js'

/** On claims whose devices are allocated. */
const finalizer = 'resource.kubernetes.io/delete-protection'

export async function releaseClaim(work: Work, claim: ResourceClaim | undefined): Promise<void> {
  if (!claim) return
  const { kit, key, pods, claims } = work
  const users = claim.status?.reservedFor ?? []
  const remaining: ResourceClaimConsumerReference[] = []
  for (const user of users) if (await isNeededBy(work, claim, user)) remaining.push(user)
  const isProtected = claim.metadata.finalizers?.includes(finalizer) ?? false
  const isFree = remaining.length === 0 && isProtected && (users.length > 0 || claim.metadata.deletionTimestamp !== undefined)
  let current = claim
  if (remaining.length < users.length || (isFree && claim.status?.allocation)) {
    const { allocation, reservedFor: _before, ...rest } = claim.status ?? {}
    const status = { ...rest, ...(isFree ? {} : { allocation }), ...(remaining.length > 0 ? { reservedFor: remaining } : {}) }
    // Fails when anything has changed since.
    current = await kit.client.updateStatus(resourceClaims, { ...claim, status })
    kit.writes.wrote(key, claims, current)
  }
  if (isFree) {
    const finalizers = current.metadata.finalizers?.filter((name) => name !== finalizer) ?? []
    current = await kit.client.update(resourceClaims, { ...current, metadata: { ...current.metadata, finalizers } })
    kit.writes.wrote(key, claims, current)
  }
  if (remaining.length > 0 || claim.metadata.deletionTimestamp) return
  // The garbage collector takes the claim of a Pod that is gone; one that has ended may stay for long.
  const owner = controllerOf(claim)
  const pod = owner?.apiVersion === 'v1' && owner.kind === 'Pod' && pods.cache.get(`${claim.metadata.namespace}/${owner.name}`)
  if (pod && (pod.metadata.uid !== owner.uid || isPodDone(pod))) await deleteDependent(kit, key, claims, claim)
}

/** Of users that are neither Pods nor groups of them nothing is known: they stay. */
async function isNeededBy(work: Work, claim: ResourceClaim, user: ResourceClaimConsumerReference): Promise<boolean> {
  const { pods, groups } = work
  if (groups && isGroup(user)) return isThere(work, groups, claim, user)
  if (user.apiGroup || user.resource !== 'pods') return true
  const pod = pods.cache.get(`${claim.metadata.namespace}/${user.name}`)
  return !(pod?.metadata.uid === user.uid && isPodDone(pod)) && isThere(work, pods, claim, user)
}

async function isThere<T extends ApiObject>(
  { kit, key }: Work,
  { resource, cache }: Informer<T>,
  { metadata: { namespace = '' } }: ResourceClaim,
  { name, uid }: ResourceClaimConsumerReference,
): Promise<boolean> {
  // The cache may not know it yet, and the scheduler may be about to place it.
  return cache.get(`${namespace}/${name}`)?.metadata.uid === uid || Boolean(await getUncached(kit, key, resource, { namespace, name, uid }))
}
