/**
 * Keeps a finalizer on each PersistentVolumeClaim so that it is not deleted while a scheduled pod uses it
 * (pkg/controller/volume/pvcprotection). From Kubernetes 1.37 on, it also maintains the condition Unused.
 */

import { isGateOn } from '../../api/gates/history.js'
import type { Pod } from '../../api/types/core-v1.js'
import { claimNames, usesClaim } from '../../api/volumes/claim-users.js'
import { persistentVolumeClaims, pods as podsResource } from '../../client/resources.js'
import { watchClaimUsers } from '../framework/claim-users.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { addFinalizer, removeFinalizer } from '../framework/finalizers.js'
import { recheckMs } from '../framework/uncached.js'
import { claimProtectionDefinition } from './definition.js'
import { recordUse } from './unused.js'

const finalizer = 'kubernetes.io/pvc-protection'

export const claimProtectionController: Controller = {
  name: claimProtectionDefinition.name,
  start(kit) {
    const claims = kit.watch(persistentVolumeClaims)
    const pods = watchClaimUsers(kit)
    const enqueueClaims = (pod: Pod) => {
      for (const name of claimNames(pod)) kit.queue.add(`${pod.metadata.namespace}/${name}`)
    }
    claims.addHandler(enqueueSelf(kit.queue))
    const tracksUse = isGateOn('PersistentVolumeClaimUnusedSinceTime', kit.settings)
    pods.addHandler({ ...(tracksUse ? { add: enqueueClaims } : {}), update: (_old, pod) => enqueueClaims(pod), delete: enqueueClaims })
    return async (key, kit) => {
      const claim = claims.cache.get(key)
      if (!claim) {
        kit.writes.forget(key)
        return undefined
      }
      if (!claim.metadata.deletionTimestamp) {
        if (!claim.metadata.finalizers?.includes(finalizer)) await addFinalizer(kit, persistentVolumeClaims, claim, finalizer)
        else if (tracksUse) await recordUse(kit, claims, claim, pods.cache.byIndex('claim', key))
        return undefined
      }
      if (!claim.metadata.finalizers?.includes(finalizer) || pods.cache.byIndex('claim', key).some((pod) => usesClaim(pod, claim)))
        return undefined
      // The cache may be stale and data loss cannot be undone, so confirm with the API server.
      const { items } = await kit.client.list(podsResource, { namespace: claim.metadata.namespace ?? '' })
      if (items.some((pod) => usesClaim(pod, claim))) return { requeueAfterMs: recheckMs }
      await removeFinalizer(kit, persistentVolumeClaims, claim, finalizer)
      return undefined
    }
  },
}
