/** The scheduler's writes to ResourceClaims: allocating, reserving, deallocating and unreserving. */

import { rethrowInvariant } from '../../../base/assert.js'
import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { isReservedFor } from '../../api/devices/pod-claims.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { formatTime } from '../../api/meta/time.js'
import type { AllocationResult, ResourceClaim, ResourceClaimConsumerReference } from '../../api/types/resource-v1.js'
import { keyOf, resourceClaims } from '../../client/resources.js'
import { isConflict, isNotFound, mayHaveApplied } from '../../client/status-error.js'
import type { Handle } from '../framework/plugin.js'
import { usesBindingConditions } from './gated-features.js'

/** Protects a claim while it has allocated devices. */
const finalizer = 'resource.kubernetes.io/delete-protection'
const attemptsMax = 5
const pauseMs = 50

/**
 * Reserves a claim for a consumer, and writes `allocation` if it is given. After a conflict or an unknown outcome it rereads the claim and
 * retries. Returns the updated claim or an error message.
 */
export async function bindClaim(
  handle: Handle,
  consumer: ResourceClaimConsumerReference,
  claim: ResourceClaim,
  allocation?: AllocationResult,
): Promise<ResourceClaim | string> {
  // A reservation may come from another scheduler or from a delayed write, with devices that the chosen node cannot use.
  const isBound = (found: ResourceClaim): boolean =>
    isReservedFor(found, consumer.uid) &&
    (!allocation || semanticallyEqual(found.status?.allocation?.nodeSelector, allocation.nodeSelector))
  if (isBound(claim)) return claim
  let current = claim
  for (let attempt = 1; ; attempt++)
    try {
      return await reserve(handle, consumer, current, allocation)
    } catch (error) {
      rethrowInvariant(error)
      if (handle.signal.aborted) throw error
      const step = allocation ? 'add allocation and reservation to claim' : 'add reservation to claim'
      const failure = `${step} ${keyOf(claim)}: ${messageOf(error)}`
      if (!isConflict(error) && !mayHaveApplied(error)) return failure
      // The write may have succeeded, which must be known before the devices can go to another claim.
      const newest = await read(handle, claim)
      if (!newest) return failure
      handle.devices().wrote(newest)
      if (isBound(newest)) return newest
      if (attempt === attemptsMax) return failure
      current = newest
    }
}

/** Gets the latest version of the claim, retrying until the server responds. Returns undefined if it was deleted. */
async function read({ client, clock, signal }: Handle, { metadata }: ResourceClaim): Promise<ResourceClaim | undefined> {
  const { name, namespace = '', uid } = metadata
  for (;;) {
    await sleep(clock, pauseMs, signal)
    try {
      const found = await client.get(resourceClaims, name, { namespace, signal })
      return found.metadata.uid === uid ? found : undefined
    } catch (error) {
      rethrowInvariant(error)
      if (isNotFound(error)) return undefined
      if (signal.aborted) throw error
    }
  }
}

async function reserve(
  { client, clock, signal, devices, gates }: Handle,
  consumer: ResourceClaimConsumerReference,
  claim: ResourceClaim,
  allocation?: AllocationResult,
): Promise<ResourceClaim | string> {
  if (claim.metadata.deletionTimestamp) return `claim ${keyOf(claim)} got deleted in the meantime`
  if (allocation && claim.status?.allocation) return `claim ${keyOf(claim)} got allocated elsewhere in the meantime`
  if (!allocation && !claim.status?.allocation) return `claim ${keyOf(claim)} got deallocated elsewhere in the meantime`
  const { finalizers = [] } = claim.metadata
  const metadata = { ...claim.metadata, finalizers: [...finalizers, finalizer] }
  const skipsFinalizer = !allocation || finalizers.includes(finalizer)
  const current = skipsFinalizer ? claim : await client.update(resourceClaims, { ...claim, metadata }, { signal })
  const time = usesBindingConditions(gates) ? { allocationTimestamp: formatTime(clock.now()) } : {}
  const status = {
    ...current.status,
    ...(allocation ? { allocation: { ...allocation, ...time } } : {}),
    reservedFor: [...(current.status?.reservedFor ?? []), consumer],
  }
  const written = await client.updateStatus(resourceClaims, { ...current, status }, { signal })
  devices().wrote(written)
  return written
}

/** Removes the allocation of an unused claim. */
export async function deallocate({ client, signal }: Handle, claim: ResourceClaim): Promise<ResourceClaim> {
  const { allocation: _allocation, reservedFor: _reservedFor, devices: _devices, ...status } = claim.status ?? {}
  return client.updateStatus(resourceClaims, { ...claim, status }, { signal })
}

/** Removes the pod or group with this UID from the claim's reservedFor. Resolves once the outcome is known. */
export async function unreserve(handle: Handle, claim: ResourceClaim, uid: string): Promise<void> {
  const { client, signal, devices } = handle
  const { name, namespace = '', uid: claimUid } = claim.metadata
  const change = { metadata: { uid: claimUid }, status: { reservedFor: [{ $patch: 'delete', uid }] } }
  try {
    devices().wrote(await client.patch(resourceClaims, name, 'strategic', change, { namespace, subresource: 'status', signal }))
  } catch (error) {
    rethrowInvariant(error)
    if (signal.aborted) throw error
    const newest = await read(handle, claim)
    if (newest) devices().wrote(newest)
  }
}
