/**
 * The `drift` fault edits or deletes an object that the operator created, and expects the operator to restore it. This decides whether to
 * expect that of an object without an owner reference. The operator may maintain such an object, like a copy in another namespace, or hand
 * it over to the user, like a backup or a default configuration. A run without faults shows which is the case.
 */

import { isCustom } from '../../../faults/verdicts/custom-resources.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { concerns } from '../observer.js'
import type { Recording } from '../recording.js'
import { deletesItsObject } from './timing.js'

/** Deleting one of these destroys other objects or data, which the operator cannot bring back. */
const containers = ['Namespace', 'CustomResourceDefinition', 'PersistentVolume']

/** What the operator is expected to restore: nothing, the object after its deletion, or also its contents after an edit. */
export function careOf(object: KubeObject, run: Recording): 'none' | 'existence' | 'contents' {
  const own = run.writes.filter(({ event }) => event.object.metadata.uid === object.metadata.uid)
  const [creation] = own
  if (!creation || (containers.includes(object.kind) && !isCustom(object))) return 'none'
  // The operator maintains the contents if it updated or patched the object after the set-up, which is change 0. An update that changes
  // nothing counts too, and so does a creation by server-side apply.
  const isUpdated = run.requests.some(
    ({ change, request, status = 500 }) =>
      change > 0 && status < 300 && ['update', 'patch'].includes(request.verb) && !request.subresource && concerns(request, creation.event),
  )
  if (isUpdated) return 'contents'
  if (own.some(({ event }) => event.type === 'DELETED' || event.object.metadata.deletionTimestamp)) return 'existence'
  return creation.change === 0 || isSourceDeleted(run, creation.change) ? 'none' : 'existence'
}

/** A change is one step of the test's workload. Returns whether this step or a later one deletes an object that this step wrote. */
function isSourceDeleted(run: Recording, change: number): boolean {
  const sources = run.changes[change - 1]?.names ?? []
  return run.changes.some(({ names }, i) => i + 1 >= change && names.some((name) => sources.includes(name)) && deletesItsObject(run, i + 1))
}
