/**
 * Recognizes faults that would blame a correct operator. Suppose that a fault makes it see two changes at once, a new label and a
 * scale-down. If it refuses the scale-down, or needs its application for it, it may rightly leave the label unapplied too.
 */
import { newConnectionError } from '../connection-errors.js'
import type { State } from '../oracle.js'
import type { Point } from '../types.js'
import type { Workload } from '../workload.js'
import { overlap } from './edits.js'
import { complaints } from './health.js'

/** Changes are numbered from 1, and the first creates the sample. */
const firstEditNumber = 2

/** The number of the last change that the fault merges with the point's own. */
function lastChangeOf(point: Point): number {
  if (point.fault === 'early-change') return point.change + 1
  return point.fault === 'missed-event' ? point.through : point.change
}

/** Whether the fault defers work until a change that the operator refuses. `states` has the state after each change, without faults. */
export function endsAtRefusal(workload: Workload, states: readonly Pick<State, 'objects' | 'connectionErrors'>[], point: Point): boolean {
  const last = lastChangeOf(point)
  if (last === point.change || !('steps' in workload && workload.generated)) return false
  const { object, changes } = workload.generated
  const deferredEdit = changes[point.change - firstEditNumber]
  const lastEdit = changes[last - firstEditNumber]
  if (!lastEdit || (deferredEdit && overlap(deferredEdit, lastEdit))) return false
  const [before = [], after = []] = states.slice(last - 1, last + 1).map((state) => complaints(object, state))
  const isRefused = after.some((text) => !before.includes(text))
  return isRefused || newConnectionError(states.slice(0, last), states[last] ?? {}) !== undefined
}
