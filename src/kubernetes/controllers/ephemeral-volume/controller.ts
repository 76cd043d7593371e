/** Creates the PersistentVolumeClaims of pods' generic ephemeral volumes (pkg/controller/volume/ephemeral). */

import { messageOf } from '../../../base/errors.js'
import type { PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import { isOwnClaim } from '../../api/volumes/claim-users.js'
import { keyOf, persistentVolumeClaims } from '../../client/resources.js'
import { isAlreadyExists } from '../../client/status-error.js'
import { watchClaimUsers } from '../framework/claim-users.js'
import type { Controller } from '../framework/controller.js'
import { tryAgain } from '../framework/dependents.js'
import { controllerReference } from '../framework/ownership.js'
import { ephemeralVolumeDefinition } from './definition.js'

export const ephemeralVolumeController: Controller = {
  name: ephemeralVolumeDefinition.name,
  component: 'ephemeral_volume',
  start(kit) {
    const pods = watchClaimUsers(kit)
    const claims = kit.watch(persistentVolumeClaims)
    const enqueue = (pod: Pod) => {
      if (!pod.metadata.deletionTimestamp && pod.spec?.volumes?.some(({ ephemeral }) => ephemeral)) kit.queue.add(keyOf(pod))
    }
    pods.addHandler({ add: enqueue, update: (_old, pod) => enqueue(pod) })
    claims.addHandler({
      delete: (claim) => {
        for (const pod of pods.cache.byIndex('claim', keyOf(claim))) enqueue(pod)
      },
    })
    return async (key, kit) => {
      const pod = pods.cache.get(key)
      if (!pod || pod.metadata.deletionTimestamp) return undefined
      for (const { name, ephemeral } of pod.spec?.volumes ?? []) {
        if (!ephemeral) continue
        const claim = claimFor(pod, name, ephemeral.volumeClaimTemplate)
        const present = claims.cache.get(keyOf(claim))
        try {
          if (!present) await kit.client.create(persistentVolumeClaims, claim)
          else if (!isOwnClaim(pod, present)) throw tryAgain(`PVC ${keyOf(claim)} was not created for pod ${key} (pod is not owner)`)
        } catch (error) {
          // Check the claim's owner once the cache has it.
          if (isAlreadyExists(error)) return { requeueAfterMs: 1000 }
          const step = present ? '' : `create PVC ${claim.metadata.name}: `
          kit.events.event(pod, 'Warning', 'FailedBinding', `ephemeral volume ${name}: ${step}${messageOf(error)}`)
          throw error
        }
      }
      return undefined
    }
  },
}

type Template = NonNullable<NonNullable<NonNullable<Pod['spec']>['volumes']>[number]['ephemeral']>['volumeClaimTemplate']

function claimFor(pod: Pod, volume: string, template: Template): PersistentVolumeClaim {
  const { labels, annotations } = template?.metadata ?? {}
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: `${pod.metadata.name}-${volume}`,
      namespace: pod.metadata.namespace,
      ownerReferences: [controllerReference(pod)],
      ...(labels ? { labels } : {}),
      ...(annotations ? { annotations } : {}),
    },
    ...(template ? { spec: template.spec } : {}),
  }
}
