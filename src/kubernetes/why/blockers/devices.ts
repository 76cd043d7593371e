/** Why a ResourceClaim has no devices. */

import { findCondition } from '../../api/meta/conditions.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ResourceClaim, ResourceSlice } from '../../api/types/resource-v1.js'
import type { DeviceTaintRule } from '../../api/types/resource-v1alpha3.js'
import type { ObjectName } from '../explanation.js'
import { deviceClassLinks } from '../links/table/storage.js'
import { linksFrom } from '../links/walk.js'
import { workOf } from '../work.js'
import {
  core,
  type Finding,
  followAll,
  followName,
  type Inquiry,
  ifMissing,
  isActive,
  type Rule,
  unobserved,
  withDetail,
} from './inquiry.js'
import { followLink } from './links.js'

const nameOf = (kind: string, namespace: string, name: string): ObjectName => ({ group: 'resource.k8s.io', kind, namespace, name })

/** The name of the ResourceClaim for an entry of `spec.resourceClaims`. It is undefined until the claim is created from its template. */
const claimNameOf = ({ spec, status }: Pod, entry: string): string | undefined =>
  [...(spec?.resourceClaims ?? []), ...(status?.resourceClaimStatuses ?? [])].findLast(({ name }) => name === entry)?.resourceClaimName

export async function resourceClaimUsers(inquiry: Inquiry, claim: ObjectName): Promise<Pod[]> {
  const pods = (await inquiry.list<Pod>(core('Pod'), claim.namespace)) ?? []
  return pods.filter((pod) => pod.spec?.resourceClaims?.some(({ name }) => claimNameOf(pod, name) === claim.name))
}

export const resourceClaimRule: Rule<ResourceClaim> = async (inquiry, claim, object) => {
  if (claim.status?.allocation) return []
  const classes = await linksFrom(inquiry, object, claim, deviceClassLinks)
  const blockers: Finding[] = []
  for (const link of classes) blockers.push(...(await followLink(inquiry, link)))
  if (blockers.length > 0) return [{ object, reason: 'Unallocated', message: 'cannot be allocated', blockers }]
  const slices = await inquiry.list<ResourceSlice>(nameOf('ResourceSlice', '', ''), '')
  if (classes.length > 0 && slices?.every((slice) => !slice.spec.devices?.length))
    return [
      { object, reason: 'Unallocated', message: 'cannot be allocated: no driver has published a device in a ResourceSlice', stuck: true },
    ]
  inquiry.skip('devices were not matched against claims')
  const users = await followAll(inquiry, core('Pod'), (await resourceClaimUsers(inquiry, object)).filter(isActive))
  return [{ object, reason: 'WaitForFirstConsumer', message: 'is not allocated until a pod that uses it is scheduled', blockers: users }]
}

/** What the ResourceClaims of an unscheduled pod wait for. */
export const podDevicesRule: Rule<Pod> = async (inquiry, pod, object) => {
  const found: Finding[] = []
  for (const { name, resourceClaimTemplateName = '' } of pod.spec?.resourceClaims ?? []) {
    const claim = claimNameOf(pod, name)
    if (claim) found.push(...(await followName(inquiry, nameOf('ResourceClaim', object.namespace, claim))))
    else {
      const blockers = await ifMissing(inquiry, nameOf('ResourceClaimTemplate', object.namespace, resourceClaimTemplateName))
      const awaits = blockers.length > 0 ? [] : workOf('resourceclaim-controller', 'ResourceClaim', 'ResourceClaimTemplate')
      found.push({ object, reason: 'Unallocated', message: `has no ResourceClaim for ${name} yet`, blockers, awaits })
    }
  }
  return found.filter(({ reason }) => reason !== 'WaitForFirstConsumer')
}

export const deviceTaintRule: Rule<DeviceTaintRule> = async (inquiry, { metadata, status }, object) => {
  const awaits = workOf('device-taint-eviction-controller', 'Pod', 'ResourceClaim')
  const eviction = findCondition(status?.conditions, 'EvictionInProgress')
  if ((eviction?.observedGeneration ?? 0) < (metadata.generation ?? 1)) return [await unobserved(inquiry, object, awaits)]
  if (eviction?.status !== 'True') return []
  return [{ object, reason: 'Incomplete', message: withDetail('has not finished its evictions', eviction.message), awaits }]
}
