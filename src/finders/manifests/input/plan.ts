/**
 * A plan is the writes, deletions and waits of an installation or an upgrade, in order. recorded-plan.ts makes one from what Helm did, and
 * annotated-plan.ts from plain manifests.
 */

import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import { identityOf, isBatch, isKind, isWorkload } from '../objects.js'
import type { Action, Release } from '../rehearsal-spec.js'
import type { Entry, ReleaseEvent } from './entries.js'

export interface Plan {
  /** The objects that the actions write. A hook that runs twice can have two entries. */
  readonly entries: readonly Entry[]
  readonly actions: readonly Action[]
  readonly writeModes?: Release['writeModes']
  /** The hooks that do not run, such as a pre-upgrade hook at an installation. */
  readonly idleHooks: readonly KubeObject[]
  /** True if Helm is always run with --wait, false if it never is, and undefined if that is unknown. */
  readonly wait?: boolean | undefined
}

export const objectsOf = (entries: readonly { readonly object: KubeObject }[]): KubeObject[] => entries.map(({ object }) => object)

export function writtenBy(action: Action): readonly KubeObject[] {
  if (action.type === 'sync') return action.objects
  return action.type === 'wait' || action.type === 'fail' || action.type === 'delete' ? [] : [action.object]
}

/** Returns the objects that the actions delete and do not create again, keyed by identityOf(). */
export function deletedBy(actions: readonly Action[]): Map<string, KubeObject> {
  const deleted = new Map<string, KubeObject>()
  for (const action of actions) {
    if (action.type === 'delete') deleted.set(identityOf(action.object), action.object)
    for (const object of writtenBy(action)) deleted.delete(identityOf(object))
  }
  return deleted
}

export const hookWait = (hook: KubeObject): Action => ({ type: 'wait', objects: [hook], description: 'Helm waits for this hook' })

/** Returns the action that models Helm's --wait. It does not wait for CronJobs or hooks. */
export const releaseWait = (objects: readonly KubeObject[], waitsForJobs = false): Action => ({
  type: 'wait',
  objects: objects.filter(
    (object) => isWorkload(object) && !isHook(object) && (!isBatch(object) || (waitsForJobs && isKind(object, 'batch/Job'))),
  ),
  description: 'With --wait, Helm waits for it before the remaining hooks',
  isForRelease: true,
})

/** Returns why a deleted object is missing, as a clause that follows the object's name in a message. */
export const deletionClause = (object: KubeObject, event: ReleaseEvent): string =>
  isHook(object) ? 'which is a hook that its deletion policy removes' : `which the ${event} deletes`
