/** Helpers for the volume controllers that find the pods that use a PersistentVolumeClaim. */

import type { Pod } from '../../api/types/core-v1.js'
import { claimNames } from '../../api/volumes/claim-users.js'
import type { Informer } from '../../client/informer.js'
import { pods } from '../../client/resources.js'
import type { ControllerKit } from './controller.js'

/** Watches pods, trimmed to their claim volumes, node and phase. The index `claim` finds them by a claim's `namespace/name`. */
export function watchClaimUsers(kit: ControllerKit): Informer<Pod> {
  return kit.watch(pods, {
    trim(pod) {
      const { volumes, nodeName } = pod.spec ?? {}
      const ofClaims = volumes?.filter(({ persistentVolumeClaim, ephemeral }) => persistentVolumeClaim ?? ephemeral)
      pod.spec = { containers: [], ...(ofClaims?.length ? { volumes: ofClaims } : {}), ...(nodeName ? { nodeName } : {}) }
      pod.status = { phase: pod.status?.phase }
    },
    indexes: { claim: (pod) => claimNames(pod).map((name) => `${pod.metadata.namespace}/${name}`) },
  })
}
