/** A crash that lasts until the user has deleted the resource. The next process must clean up outside what it may never have recorded. */
import { sleep } from '../../base/clock.js'
import type { RequestPosition, WritePoint } from '../types.js'
import { type Candidate, describeChange, type Learned, type RunControl } from './fault.js'
import { canHurryAfter, deletesItsObject } from './timing.js'

/** The crash as such a point. Empty unless the workload can go straight on to a deletion at which the operator writes to its service. */
export function untilDeletion(
  { runs: [run], testbed }: Learned,
  description: string,
  point: RequestPosition & Pick<WritePoint, 'fault'>,
): Candidate<WritePoint>[] {
  if (!('steps' in testbed.workload) || point.change === 0) return []
  let through = point.change
  while (canHurryAfter(run, through)) through++
  const cleansUp =
    through > point.change && deletesItsObject(run, through) && run.calls.some((one) => one.isWrite && one.change === through)
  return cleansUp ? [{ description: `${description}, until ${describeChange(run, through)}`, point: { ...point, through } }] : []
}

/** Makes the workload's changes up to the point's deletion, if it has one, while the caller holds the operator's request. */
export async function makeChangesThrough({ change, through = 0 }: Pick<WritePoint, 'change' | 'through'>, run: RunControl): Promise<void> {
  if (through <= change) return
  run.acted(`Held the operator's request until change ${through} was made`)
  // What the operator does without waiting for the response happens first.
  await sleep(run.testbed.clock, run.settleMs, run.signal)
  for (let made = change; made < through; made++) await run.hurry()
  // A run that has ended must not kill the operator of the next one.
  run.signal.throwIfAborted()
}
