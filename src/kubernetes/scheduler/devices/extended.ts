/**
 * The ResourceClaim that the scheduler creates for a pod whose extended resources are backed by a DeviceClass. Until PreBind writes it, the
 * claim exists only in memory. It differs by node, because a node may offer the resource in its allocatable instead.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { classOfResource, extendedRequests } from '../../api/devices/extended-resources.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { ContainerExtendedResourceRequest } from '../../api/types/core-v1.js'
import type { ResourceClaim } from '../../api/types/resource-v1.js'
import { keyOf, pods, resourceClaims } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import type { Handle } from '../framework/plugin.js'
import { deallocate } from './writes.js'

const annotation = 'resource.kubernetes.io/extended-resource-claim'
/** How long to wait for a created claim to appear in the cache, and how often to check. */
const cacheTimeoutMs = 120_000
const pollMs = 20
const retryMs = 500

export interface ExtendedNeed {
  /** The DeviceClass name for each extended resource. */
  readonly classes: ReadonlyMap<string, string>
  /** An allocated claim from an earlier attempt. Its devices may no longer be suitable, so it must be deleted first. */
  readonly stale: ResourceClaim | undefined
  /** A temporary UID for the claim until it is created. */
  readonly uid: string
}

/** The in-memory claim for one node. */
export interface ExtendedClaim {
  readonly claim: ResourceClaim
  readonly mappings: readonly ContainerExtendedResourceRequest[]
}

/** Returns the pod's extended resources that a DeviceClass backs, or undefined if there are none. */
export function extendedNeed(handle: Handle, { requests, uid: podUid }: PodInfo, uid: () => string): ExtendedNeed | undefined {
  const ledger = handle.devices()
  const known = ledger.deviceClasses()
  if (known.length === 0) return undefined
  const classes = new Map<string, string>()
  for (const [resource, amount] of requests) {
    const found = amount > 0 ? classOfResource(resource, known) : undefined
    if (found) classes.set(resource, found.metadata.name)
  }
  if (classes.size === 0) return undefined
  const isStale = ({ metadata, status }: ResourceClaim): boolean =>
    status?.allocation !== undefined &&
    metadata.annotations?.[annotation] === 'true' &&
    (metadata.ownerReferences?.some((owner) => owner.uid === podUid) ?? false)
  return { classes, stale: ledger.claims().find(isStale), uid: uid() }
}

/** Returns the claim that the pod needs on this node, or undefined if the node's allocatable has all the resources. */
export function extendedClaimOn({ classes, uid }: ExtendedNeed, { pod }: PodInfo, { allocatable }: NodeView): ExtendedClaim | undefined {
  const missing = new Map([...classes].filter(([resource]) => !allocatable.get(resource)))
  if (missing.size === 0) return undefined
  const { requests, mappings } = extendedRequests(pod, missing)
  const { name, namespace, uid: podUid = '' } = pod.metadata
  const metadata = {
    name: '',
    generateName: `${name}-extended-resources-`,
    namespace,
    uid,
    annotations: { [annotation]: 'true' },
    ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid: podUid, controller: true }],
  }
  const claim = { apiVersion: 'resource.k8s.io/v1', kind: 'ResourceClaim', metadata, spec: { devices: { requests: [...requests] } } }
  return { claim, mappings }
}

/** Creates the claim and waits for it to appear in the cache, after which its devices count as in use. */
export async function createExtendedClaim({ client, clock, signal, devices }: Handle, { claim }: ExtendedClaim): Promise<ResourceClaim> {
  const { uid: _uid, ...metadata } = claim.metadata
  const created = await client.create(resourceClaims, { ...claim, metadata }, { signal })
  const deadline = clock.monotonic() + cacheTimeoutMs
  while (!devices().claim(keyOf(created)) && clock.monotonic() < deadline) await sleep(clock, pollMs, signal)
  return created
}

/** Records the claim in the pod's status, for the kubelet. Returns an error message on failure. */
export async function patchPodClaimStatus(
  { client, signal }: Handle,
  { name, namespace, uid, key }: PodInfo,
  claim: ResourceClaim,
  { mappings }: ExtendedClaim,
): Promise<string | undefined> {
  const extendedResourceClaimStatus = { resourceClaimName: claim.metadata.name, requestMappings: mappings }
  const change = { metadata: { uid }, status: { extendedResourceClaimStatus } }
  try {
    await client.patch(pods, name, 'strategic', change, { namespace, subresource: 'status', signal })
    return undefined
  } catch (error) {
    rethrowInvariant(error)
    if (signal.aborted) throw error
    return `update pod ${key} ExtendedResourceClaimStatus: ${messageOf(error)}`
  }
}

/**
 * Deletes an unused claim, retrying until it succeeds because the claim holds devices. It deallocates first, which requeues the pods that
 * wait for them.
 */
export async function discardClaim(handle: Handle, { metadata }: ResourceClaim): Promise<void> {
  const { client, clock, signal } = handle
  const { name, namespace = '', uid } = metadata
  for (;;)
    try {
      const newest = await client.get(resourceClaims, name, { namespace, signal })
      if (newest.metadata.uid !== uid) return
      const free = newest.status?.allocation ? await deallocate(handle, newest) : newest
      const { finalizers: _finalizers, ...rest } = free.metadata
      await client.update(resourceClaims, { ...free, metadata: rest }, { signal })
      await client.delete(resourceClaims, name, { namespace, signal })
      return
    } catch (error) {
      rethrowInvariant(error)
      if (isNotFound(error)) return
      if (signal.aborted) throw error
      await sleep(clock, retryMs, signal)
    }
}
