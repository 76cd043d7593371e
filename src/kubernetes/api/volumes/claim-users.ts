/** Which PersistentVolumeClaims a pod uses. */
import { controllerOf } from '../meta/owner-references.js'
import type { PersistentVolumeClaim, Pod } from '../types/core-v1.js'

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

/** An unscheduled pod does not count: it has not started, and it cannot start with a terminating claim. */
export function usesClaim(pod: Pod, claim: PersistentVolumeClaim): boolean {
  if (!pod.spec?.nodeName) return false
  const isShutDown = pod.metadata.deletionTimestamp !== undefined && pod.metadata.deletionGracePeriodSeconds === 0
  return (pod.spec.volumes ?? []).some(({ name, persistentVolumeClaim, ephemeral }) =>
    persistentVolumeClaim
      ? persistentVolumeClaim.claimName === claim.metadata.name
      : ephemeral !== undefined && !isShutDown && `${pod.metadata.name}-${name}` === claim.metadata.name && isOwnClaim(pod, claim),
  )
}
