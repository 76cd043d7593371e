/** Decides which points get a short run: from a checkpoint before the faulted change, until that change has converged. */

import type { Plan } from '../../../faults/plan/plan.js'
import type { Recording } from '../recording.js'
import type { Testbed } from '../testbed.js'
import type { HuntFault, HuntPlan } from '../types.js'

/** These test what the operator keeps in memory from one change to the next. */
const memoryFaults: readonly HuntFault[] = ['restart', 'hand-over', 'deposed-leader']

/** A checkpoint loses the operator's memory, and so do these faults. A failure of theirs is therefore the same in a whole run. */
export const losesMemory = (plan: HuntPlan | Plan): boolean =>
  'point' in plan && ['crash-after', 'crash-before', 'stale-view'].includes(plan.point.fault)

/** A checkpoint holds only API objects: no outside state, no data of real pods, and no position in a command. */
export function allowsShortRuns(testbed: Testbed): boolean {
  const { service, check, reset } = testbed.settings
  return !service && !check && !reset && mayLeaveOutChanges(testbed)
}

/** A run with a service starts at the first change, but it can end once the check shows that the service's state is right too. */
export const allowsEarlyEnd = (testbed: Testbed): boolean =>
  Boolean(testbed.settings.service && testbed.settings.check) && mayLeaveOutChanges(testbed)

function mayLeaveOutChanges({ settings: { wholeRuns, plan, random }, workload, cluster }: Testbed): boolean {
  return !wholeRuns && !plan && !random && 'steps' in workload && cluster.runtime.name === 'sim'
}

export function needsWholeRun(plan: HuntPlan | Plan, references: readonly Recording[]): boolean {
  if (!('point' in plan)) return true
  const { point } = plan
  if (point.change === 0 || memoryFaults.includes(point.fault)) return true
  // A cache that never recovers from an error shows only at a later change.
  const watch = 'request' in point && point.request.replace(/^list /, 'watch ')
  return references.some(({ requests }) => requests.some(({ request }) => request.verb === 'watch' && request.label === watch))
}
