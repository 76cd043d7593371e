/** Creates the ResourceClaims that a PodGroup owns and its pods share (KEP-5729). */
import type { Pod } from '../../api/types/core-v1.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, podGroups } from '../../client/resources.js'
import type { ControllerKit } from '../framework/controller.js'
import { controllerOf } from '../framework/ownership.js'
import { namesOfClaims } from './pod-claims.js'
import { createClaim, ensureClaims, fieldManager, type TemplateContext } from './templates.js'

export interface GroupsOptions {
  /** Returns the pods of the group with this key. */
  readonly members: (key: string) => readonly Pod[]
  /** Called for each pod of a group whose claims may have changed. */
  readonly podChanged: (pod: Pod) => void
}

/** Watches PodGroups. It enqueues a changed group with the prefix `podgroup:`, and the claims of a deleted group with `claim:`. */
export function watchGroups(kit: ControllerKit, { members, podChanged }: GroupsOptions): Informer<PodGroup> {
  const inNamespace = (group: PodGroup, names: readonly string[]): string[] => names.map((name) => `${group.metadata.namespace}/${name}`)
  const groups = kit.watch(podGroups, {
    indexes: {
      claim: (group) => inNamespace(group, namesOfClaims(group)),
      template: (group) => inNamespace(group, group.spec.resourceClaims?.flatMap((claim) => claim.resourceClaimTemplateName ?? []) ?? []),
    },
  })
  const groupUpdated = (group: PodGroup): void => {
    if (!group.spec.resourceClaims?.length) return
    kit.queue.add(`podgroup:${keyOf(group)}`)
    for (const pod of members(keyOf(group))) podChanged(pod)
  }
  groups.addHandler({
    add: groupUpdated,
    update: (_old, group) => groupUpdated(group),
    delete(group) {
      for (const key of inNamespace(group, namesOfClaims(group))) kit.queue.add(`claim:${key}`)
    },
  })
  return groups
}

export async function syncGroup(context: TemplateContext, groups: Informer<PodGroup>, group: PodGroup | undefined): Promise<void> {
  if (!group || group.metadata.deletionTimestamp) return
  const { kit, key, claims } = context
  const { name, namespace = '', uid } = group.metadata
  const resourceClaimStatuses = await ensureClaims(context, group, 'PodGroupResourceClaim', group.spec.resourceClaims, async (wanted) => {
    if (wanted.resourceClaimTemplateName === undefined) return undefined
    const entry = group.status?.resourceClaimStatuses?.find((one) => one.name === wanted.name)
    // A status entry without a claim name means that no claim is needed.
    if (entry && !entry.resourceClaimName) return undefined
    const known = entry && claims.cache.get(`${namespace}/${entry.resourceClaimName}`)
    if (known && controllerOf(known)?.uid === uid) return undefined
    return createClaim(context, group, wanted.name, wanted.resourceClaimTemplateName)
  })
  if (resourceClaimStatuses.length === 0) return
  const entry = {
    apiVersion: 'scheduling.k8s.io/v1alpha2',
    kind: 'PodGroup',
    metadata: { name, namespace },
    status: { resourceClaimStatuses },
  }
  const options = { namespace, subresource: 'status', fieldManager, force: true }
  kit.writes.wrote(key, groups, await kit.client.apply(podGroups, entry as unknown as PodGroup, options))
}
