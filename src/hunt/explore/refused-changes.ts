/** An operator may refuse a generated change, or need its application for it, and then rightly do no other work until it is undone. */
import { newConnectionError } from '../connection-errors.js'
import type { State } from '../oracle.js'
import type { Point } from '../types.js'
import type { Workload } from '../workload.js'
import { overlap } from './edits.js'
import { complaints } from './health.js'

/** Whether the fault defers other work until a change that the operator refuses. `states` are by change, from a run without faults. */
export function endsAtRefusal(workload: Workload, states: readonly Pick<State, 'objects' | 'connectionErrors'>[], point: Point): boolean {
  const last = point.fault === 'early-change' ? point.change + 1 : point.fault === 'missed-event' ? point.through : point.change
  if (last === point.change || !('steps' in workload && workload.generated)) return false
  const { object, changes } = workload.generated
  // Change 1 creates the sample.
  const [deferred, edit] = [changes[point.change - 2], changes[last - 2]]
  if (!edit || (deferred && overlap(deferred, edit))) return false
  const [before = [], after = []] = states.slice(last - 1, last + 1).map((state) => complaints(object, state))
  return after.some((text) => !before.includes(text)) || newConnectionError(states.slice(0, last), states[last] ?? {}) !== undefined
}
