/**
 * A crash of the operator that lasts until the workload has deleted the custom resource. The restarted operator must then clean up outside
 * resources that it may never have recorded.
 */
import { sleep } from '../../../base/clock.js'
import type { RequestPosition, WritePoint } from '../types.js'
import { type Candidate, describeChange, type Learned, type RunControl } from './fault.js'
import { canHurryAfter, deletesItsObject } from './timing.js'

/**
 * Returns a variant of the crash `point` that lasts through the workload's deletion. Returns none unless the workload can reach that
 * deletion without waiting for the operator, and the operator writes to its service during the deletion.
 */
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

/** If the point has `through`, makes the workload's changes up to that one, while the caller holds the operator's request. */
export async function makeChangesThrough({ change, through = 0 }: Pick<WritePoint, 'change' | 'through'>, run: RunControl): Promise<void> {
  if (through <= change) return
  run.acted(`Held the operator's request until change ${through} was made`)
  // First let the operator finish whatever it does without waiting for the response.
  await sleep(run.testbed.clock, run.settleMs, run.signal)
  for (let made = change; made < through; made++) await run.hurry()
  // A run that has ended must not kill the operator of the next one.
  run.signal.throwIfAborted()
}
