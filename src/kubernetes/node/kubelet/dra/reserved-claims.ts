/** Checks that each of a pod's ResourceClaims exists and is reserved for it (pkg/kubelet/cm/dra/manager.go). */

import { messageOf } from '../../../../base/errors.js'
import { claimNameOf, mayUse, ownershipError } from '../../../api/devices/pod-claims.js'
import type { Pod } from '../../../api/types/core-v1.js'
import type { ResourceClaim } from '../../../api/types/resource-v1.js'
import { resourceClaims } from '../../../client/resources.js'
import type { DraParts } from './plugins.js'

/** Returns the pod's claims, or throws why it may not use them. Reads the API instead of a cache, because a claim may have just been reserved. */
export async function reservedClaims({ client, config }: DraParts, pod: Pod): Promise<ResourceClaim[]> {
  const withGroups = config.gatesOn?.includes('DRAWorkloadResourceClaims') ?? false
  const { name: podName, namespace = '', uid } = pod.metadata
  // The claim that the scheduler created for DRA-backed extended resources.
  const { resourceClaimName } = pod.status?.extendedResourceClaimStatus ?? {}
  const claims: ResourceClaim[] = []
  for (const podClaim of [...(pod.spec?.resourceClaims ?? []), ...(resourceClaimName ? [{ name: '', resourceClaimName }] : [])]) {
    const resolved = claimNameOf(pod, podClaim)
    if (typeof resolved === 'string') throw new Error(resolved)
    const { name } = resolved
    if (name === undefined) continue
    const claim = await client.get(resourceClaims, name, { namespace }).catch((error: unknown) => {
      throw new Error(`fetch ResourceClaim ${name}: ${messageOf(error)}`)
    })
    const notOwned = ownershipError(podClaim, pod, claim, withGroups)
    if (notOwned !== undefined) throw new Error(notOwned)
    if (!mayUse(claim, pod, withGroups))
      throw new Error(`pod ${podName} (${uid}) is not allowed to use ResourceClaim ${name} (${claim.metadata.uid})`)
    claims.push(claim)
  }
  return claims
}
