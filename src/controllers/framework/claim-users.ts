/** Helpers for the volume controllers that find the pods that use a PersistentVolumeClaim. */
import type { PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import type { Informer } from '../../client/informer.js'
import { pods } from '../../client/resources.js'
import type { ControllerKit } from './controller.js'
import { controllerOf } from './ownership.js'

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

/** Returns the names of the pod's claims. The claim of an ephemeral volume is named `<pod>-<volume>`. */
export function claimNames({ metadata, spec }: Pod): string[] {
  return (spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) =>
    persistentVolumeClaim ? [persistentVolumeClaim.claimName] : ephemeral ? [`${metadata.name}-${name}`] : [],
  )
}

/** Reports whether the pod owns the claim, as it does for an ephemeral volume. */
export function isOwnClaim(pod: Pod, claim: PersistentVolumeClaim): boolean {
  return controllerOf(claim)?.uid === pod.metadata.uid
}
