/** Helpers for metadata.ownerReferences, which garbage collection follows. */
import type { KubeObject, ObjectMeta, OwnerReference } from './object.js'

/** Returns the owner reference that has `controller: true`. */
export function controllerOf(object: { readonly metadata: Readonly<Pick<ObjectMeta, 'ownerReferences'>> }): OwnerReference | undefined {
  return object.metadata.ownerReferences?.find((owner) => owner.controller === true)
}

/** Returns a controller reference to `owner` that blocks foreground deletion, like NewControllerRef. */
export function controllerReference(owner: Pick<KubeObject, 'apiVersion' | 'kind' | 'metadata'>): OwnerReference {
  const { name, uid } = owner.metadata
  return { apiVersion: owner.apiVersion, kind: owner.kind, name, uid: uid ?? '', controller: true, blockOwnerDeletion: true }
}

/** Returns the list with `owner` replacing the reference that has its UID, or appended. */
export function withOwner(owners: readonly OwnerReference[] | undefined, owner: OwnerReference): OwnerReference[] {
  const list = [...(owners ?? [])]
  const at = list.findIndex(({ uid }) => uid === owner.uid)
  if (at < 0) list.push(owner)
  else list[at] = owner
  return list
}

/** Splits the list into the first occurrence of each reference and the exact duplicates. */
export function dedupOwners(owners: readonly OwnerReference[]): { owners: OwnerReference[]; repeated: OwnerReference[] } {
  const seen = new Set<string>()
  const kept: OwnerReference[] = []
  const repeated: OwnerReference[] = []
  for (const owner of owners) {
    const { apiVersion, kind, name, uid, controller, blockOwnerDeletion } = owner
    const key = JSON.stringify([apiVersion, kind, name, uid, controller ?? null, blockOwnerDeletion ?? null])
    if (seen.has(key)) repeated.push(owner)
    else kept.push(owner)
    seen.add(key)
  }
  return { owners: kept, repeated }
}
