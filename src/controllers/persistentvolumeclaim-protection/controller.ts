/** Claims stay as long as a Pod on a node uses them (pkg/controller/volume/pvcprotection). */

import type { PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import { persistentVolumeClaims, pods as podsResource } from '../../client/resources.js'
import { claimNames, isOwnClaim, watchClaimUsers } from '../framework/claim-users.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { addFinalizer, removeFinalizer } from '../framework/finalizers.js'
import { recheckMs } from '../framework/uncached.js'

const finalizer = 'kubernetes.io/pvc-protection'

export const claimProtectionController: Controller = {
  name: 'persistentvolumeclaim-protection-controller',
  start(kit) {
    const claims = kit.watch(persistentVolumeClaims)
    const pods = watchClaimUsers(kit)
    const enqueueClaims = (pod: Pod) => {
      for (const name of claimNames(pod)) kit.queue.add(`${pod.metadata.namespace}/${name}`)
    }
    claims.addHandler(enqueueSelf(kit.queue))
    pods.addHandler({ update: (_old, pod) => enqueueClaims(pod), delete: enqueueClaims })
    return async (key) => {
      const claim = claims.cache.get(key)
      if (!claim) return undefined
      if (!claim.metadata.deletionTimestamp) {
        await addFinalizer(kit, persistentVolumeClaims, claim, finalizer)
        return undefined
      }
      if (!claim.metadata.finalizers?.includes(finalizer) || pods.cache.byIndex('claim', key).some((pod) => isUser(pod, claim)))
        return undefined
      // A cache may be behind, and a Pod that lost its data does not get it back: the server has the last word.
      const { items } = await kit.client.list(podsResource, { namespace: claim.metadata.namespace ?? '' })
      if (items.some((pod) => isUser(pod, claim))) return { againAfterMs: recheckMs }
      await removeFinalizer(kit, persistentVolumeClaims, claim, finalizer)
      return undefined
    }
  },
}

/** A Pod without a node has not begun, and will not with a claim that goes. */
function isUser(pod: Pod, claim: PersistentVolumeClaim): boolean {
  if (!pod.spec?.nodeName) return false
  const isShutDown = pod.metadata.deletionTimestamp !== undefined && pod.metadata.deletionGracePeriodSeconds === 0
  return (pod.spec.volumes ?? []).some(({ name, persistentVolumeClaim, ephemeral }) =>
    persistentVolumeClaim
      ? persistentVolumeClaim.claimName === claim.metadata.name
      : ephemeral !== undefined && !isShutDown && `${pod.metadata.name}-${name}` === claim.metadata.name && isOwnClaim(pod, claim),
  )
}
