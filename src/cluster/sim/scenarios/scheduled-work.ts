/** A CronJob works for ever by design. What it makes neither keeps a run going nor belongs to the final state. */

import { groupKindOf, uidOf } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../kubernetes/api/meta/owner-references.js'

/** The kinds whose status counts pods, and so follows a CronJob's. */
const countingKinds = new Set(['batch/CronJob', 'ResourceQuota', 'policy/PodDisruptionBudget'])

export class ScheduledWork {
  /** CronJobs and their descendants, including deleted ones. */
  readonly #uids = new Set<string>()

  /** Call it for every change, in order. */
  see(object: KubeObject): void {
    if (groupKindOf(object) === 'batch/CronJob' || this.#isDescendant(object)) this.#uids.add(uidOf(object))
  }

  /** Returns the part of the object that no schedule changes, if there is one. */
  strip(object: KubeObject): KubeObject | undefined {
    if (this.#uids.size === 0) return object
    if (this.#isDescendant(object)) return undefined
    return countingKinds.has(groupKindOf(object)) ? { ...object, status: undefined } : object
  }

  #isDescendant(object: KubeObject): boolean {
    return this.#uids.has(controllerOf(object)?.uid ?? '')
  }
}
