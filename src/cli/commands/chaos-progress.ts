/** The progress of `troupe chaos run`, on stderr. */
import { describeEvent } from '../../faults/report/event.js'
import type { ChaosEvent } from '../../faults/result.js'
import { showProgress } from '../report-output.js'

export function printProgress(event: ChaosEvent, label = ''): void {
  const words = describeEvent(event)
  if (words) showProgress(`${(event.atMs / 1_000).toFixed(3).padStart(9)}  ${label}${words}`)
}
