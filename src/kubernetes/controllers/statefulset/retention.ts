/**
 * Implements spec.persistentVolumeClaimRetentionPolicy (KEP-1847) with owner references, which the garbage collector acts on. A claim is
 * owned by its pod if that is being scaled away, by the StatefulSet, or by neither.
 */
import { assert } from '../../../base/assert.js'
import type { StatefulSet } from '../../api/types/apps-v1.js'
import type { PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import type { OwnerReference } from '../../api/types/meta-v1.js'
import type { ApiObject } from '../../client/resources.js'
import { controllerReference } from '../framework/ownership.js'
import { isInRange, ordinalOf } from './identity.js'

interface Policy {
  readonly isDeletedWithSet: boolean
  readonly isDeletedWhenScaled: boolean
}

function policyOf({ spec }: StatefulSet): Policy {
  const { whenDeleted, whenScaled } = spec?.persistentVolumeClaimRetentionPolicy ?? {}
  return { isDeletedWithSet: whenDeleted === 'Delete', isDeletedWhenScaled: whenScaled === 'Delete' }
}

function refersTo(reference: OwnerReference, { apiVersion, kind, metadata }: ApiObject): boolean {
  return reference.apiVersion === apiVersion && reference.kind === kind && reference.name === metadata.name
}

/** Reports whether the claim references an earlier, deleted object with the owner's name. */
function isStale(claim: PersistentVolumeClaim, owner: ApiObject): boolean {
  const found = claim.metadata.ownerReferences?.find((reference) => refersTo(reference, owner))
  return found !== undefined && found.uid !== owner.metadata.uid
}

/** Reports whether another controller owns a claim that the policy would manage. */
export function hasOtherController(claim: PersistentVolumeClaim, set: StatefulSet, pod: Pod): boolean {
  const policy = policyOf(set)
  if (!policy.isDeletedWithSet && !policy.isDeletedWhenScaled) return false
  return (claim.metadata.ownerReferences ?? []).some((reference) => {
    const ours = [set, pod].find((one) => refersTo(reference, one))
    return ours ? ours.metadata.uid !== reference.uid : reference.controller === true
  })
}

/** Returns the owner references that the claim should have, or undefined if they are correct or must not be changed. */
export function ownersToSet(claim: PersistentVolumeClaim, set: StatefulSet, pod: Pod): OwnerReference[] | undefined {
  if (isStale(claim, set) || isStale(claim, pod)) return undefined
  const references = claim.metadata.ownerReferences ?? []
  const others = references.filter((reference) => !refersTo(reference, set) && !refersTo(reference, pod))
  const ours = references.filter(({ uid }) => uid === set.metadata.uid || uid === pod.metadata.uid)
  if (hasOtherController(claim, set, pod)) return ours.length > 0 ? others : undefined
  const wanted = wantedOwner(set, pod)
  assert(wanted !== pod || policyOf(set).isDeletedWhenScaled, 'a claim goes with its pod only if whenScaled is Delete')
  assert(wanted !== set || policyOf(set).isDeletedWithSet, 'a claim goes with its set only if whenDeleted is Delete')
  const isRight = ours.every(({ controller, uid }) => controller && uid === wanted?.metadata.uid) && ours.length === (wanted ? 1 : 0)
  return isRight ? undefined : [...others, ...(wanted ? [controllerReference(wanted)] : [])]
}

function wantedOwner(set: StatefulSet, pod: Pod): ApiObject | undefined {
  const { isDeletedWithSet, isDeletedWhenScaled } = policyOf(set)
  const ordinal = ordinalOf(set, pod)
  const isSurplus = ordinal === undefined || !isInRange(set, ordinal)
  if (isDeletedWhenScaled && isSurplus) return pod
  return isDeletedWithSet ? set : undefined
}

/** Reports whether an earlier pod with this name still owns the claim. It is about to be deleted, so the new pod must not use it. */
export function isClaimStale(claim: PersistentVolumeClaim, set: StatefulSet, pod: Pod): boolean {
  return policyOf(set).isDeletedWhenScaled && isStale(claim, pod)
}
