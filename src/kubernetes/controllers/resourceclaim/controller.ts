/**
 * The ResourceClaim controller (pkg/controller/resourceclaim) creates claims from the templates that pods reference, and releases claims
 * that pods no longer need. A queue key is the object's key with the prefix `pod:`, `podgroup:` or `claim:`.
 */

import type { Pod } from '../../api/types/core-v1.js'
import type { ResourceClaim } from '../../api/types/resource-v1.js'
import { type ApiObject, keyOf, pods as podsResource, resourceClaims, resourceClaimTemplates } from '../../client/resources.js'
import type { Controller } from '../framework/controller.js'
import { controllerOf } from '../framework/ownership.js'
import { keysOfGroup } from '../framework/pods.js'
import { resourceClaimDefinition } from './definition.js'
import { syncGroup, watchGroups } from './group-claims.js'
import { isPodDone, namesOfClaims, syncPod } from './pod-claims.js'
import { releaseClaim } from './reservations.js'

export const resourceClaimController: Controller = {
  name: resourceClaimDefinition.name,
  component: 'resource_claim',
  start(kit) {
    const inNamespace = (pod: Pod, names: readonly string[]): string[] => names.map((name) => `${pod.metadata.namespace}/${name}`)
    const pods = kit.watch(podsResource, {
      trim(pod) {
        const { resourceClaims, nodeName, schedulingGroup } = pod.spec ?? {}
        const { phase, resourceClaimStatuses, extendedResourceClaimStatus } = pod.status ?? {}
        pod.spec = { containers: [], resourceClaims, nodeName, schedulingGroup }
        pod.status = { phase, resourceClaimStatuses, extendedResourceClaimStatus }
      },
      indexes: {
        claim: (pod) => inNamespace(pod, namesOfClaims(pod)),
        group: keysOfGroup,
        template: (pod) => inNamespace(pod, pod.spec?.resourceClaims?.flatMap((claim) => claim.resourceClaimTemplateName ?? []) ?? []),
      },
    })
    const claims = kit.watch(resourceClaims, {
      indexes: {
        owner: (claim) => [controllerOf(claim)?.uid ?? ''],
        user: ({ status }) => status?.reservedFor?.map(({ uid }) => uid) ?? [],
      },
    })
    const templates = kit.watch(resourceClaimTemplates)
    const enqueuePod = (pod: Pod): void => {
      if (pod.spec?.resourceClaims?.length && !pod.metadata.deletionTimestamp && !isPodDone(pod)) kit.queue.add(`pod:${keyOf(pod)}`)
    }
    // A consumer's status may not name its claims: after a broken watch, or if the scheduler has failed to record one.
    const releaseClaims = ({ metadata: { uid = '' } }: ApiObject): void => {
      for (const index of ['owner', 'user']) for (const claim of claims.cache.byIndex(index, uid)) kit.queue.add(`claim:${keyOf(claim)}`)
    }
    const podChanged = (pod: Pod): void => {
      if (isPodDone(pod)) releaseClaims(pod)
      enqueuePod(pod)
    }
    const groups = kit.settings.gatesOn?.includes('DRAWorkloadResourceClaims')
      ? watchGroups(kit, { members: (key) => pods.cache.byIndex('group', key), podChanged: enqueuePod })
      : undefined
    const enqueueGroups = (index: 'claim' | 'template', key: string): void => {
      for (const group of groups?.cache.byIndex(index, key) ?? []) kit.queue.add(`podgroup:${keyOf(group)}`)
    }
    const claimChanged = (claim: ResourceClaim): void => {
      for (const pod of pods.cache.byIndex('claim', keyOf(claim))) enqueuePod(pod)
      enqueueGroups('claim', keyOf(claim))
    }
    const claimUpdated = (claim: ResourceClaim): void => {
      kit.queue.add(`claim:${keyOf(claim)}`)
      claimChanged(claim)
    }
    const templateUpdated = (template: { readonly metadata: ResourceClaim['metadata'] }): void => {
      for (const pod of pods.cache.byIndex('template', keyOf(template))) enqueuePod(pod)
      enqueueGroups('template', keyOf(template))
    }
    pods.addHandler({ add: podChanged, update: (_old, pod) => podChanged(pod), delete: releaseClaims })
    groups?.addHandler({ delete: releaseClaims })
    claims.addHandler({ add: claimUpdated, update: (_old, claim) => claimUpdated(claim), delete: claimChanged })
    templates.addHandler({ add: templateUpdated, update: (_old, template) => templateUpdated(template) })
    return async (key, kit) => {
      const colon = key.indexOf(':')
      const type = key.slice(0, colon)
      const object = key.slice(colon + 1)
      const context = { kit, key, pods, claims, templates, groups }
      if (type === 'pod') await syncPod(context, pods.cache.get(object))
      else if (type === 'podgroup' && groups) await syncGroup(context, groups, groups.cache.get(object))
      else await releaseClaim(context, claims.cache.get(object))
      return undefined
    }
  },
}
