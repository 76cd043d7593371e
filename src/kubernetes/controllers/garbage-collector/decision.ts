/**
 * A pure function that decides whether and how to delete an object, given the state of its owners (garbagecollector.go
 * attemptToDeleteItem).
 */
import type { OwnerReference } from '../../api/types/meta-v1.js'
import type { ApiObject } from '../../client/resources.js'
import { foregroundFinalizer, orphanFinalizer } from './graph.js'

/** Upstream's classes of owner: 'solid' exists, 'dangling' does not, and 'waiting' is in foreground deletion. */
export type OwnerState = 'solid' | 'dangling' | 'waiting'

export type Decision =
  | { readonly type: 'keep' }
  /** Keep the object because it has a solid owner, but remove the references to these other owners. */
  | { readonly type: 'disown'; readonly uids: readonly string[] }
  | { readonly type: 'delete'; readonly propagationPolicy: 'Background' | 'Foreground' | 'Orphan'; readonly unblock: boolean }

export interface Dependents {
  readonly count: number
  /** Some dependent is itself waiting for its dependents. In an ownership cycle that would deadlock. */
  readonly someWaiting: boolean
}

export function decideDeletion(
  { metadata }: ApiObject,
  owners: readonly (readonly [OwnerReference, OwnerState])[],
  dependents: Dependents,
): Decision {
  if (owners.length === 0) return { type: 'keep' }
  const leaving = owners.filter(([, state]) => state !== 'solid').map(([{ uid }]) => uid)
  if (leaving.length < owners.length) return leaving.length === 0 ? { type: 'keep' } : { type: 'disown', uids: leaving }
  const finalizers = metadata.finalizers ?? []
  if (owners.some(([, state]) => state === 'waiting') && dependents.count > 0)
    return { type: 'delete', propagationPolicy: 'Foreground', unblock: dependents.someWaiting }
  const propagationPolicy = finalizers.includes(orphanFinalizer)
    ? 'Orphan'
    : finalizers.includes(foregroundFinalizer)
      ? 'Foreground'
      : 'Background'
  return { type: 'delete', propagationPolicy, unblock: false }
}
