/** Looks up the ResourceClaims of a pod. */
import { claimNameOf, ownershipError } from '../../api/devices/pod-claims.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ResourceClaim } from '../../api/types/resource-v1.js'
import type { DeviceLedger } from './ledger.js'

/** Returns the pod's distinct claims, or a message for the user that says why they are not usable yet. */
export function claimsOfPod(pod: Pod, ledger: DeviceLedger): ResourceClaim[] | string {
  const claims = new Set<ResourceClaim>()
  for (const one of pod.spec?.resourceClaims ?? []) {
    const entry = claimNameOf(pod, one)
    if (typeof entry === 'string') return entry
    if (entry.name === undefined) continue
    const key = `${pod.metadata.namespace}/${entry.name}`
    const claim = ledger.claim(key)
    if (!claim) return `could not find ResourceClaim "${key}"`
    if (claim.metadata.deletionTimestamp) return `resourceclaim "${entry.name}" is being deleted`
    const problem = ownershipError(one, pod, claim, ledger.podGroups !== undefined)
    if (problem !== undefined) return problem
    claims.add(claim)
  }
  return [...claims]
}
