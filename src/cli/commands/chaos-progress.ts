/** The progress lines of `troupe chaos run`, on stderr. */
import { describeEvent } from '../../faults/report/event.js'
import type { ChaosEvent } from '../../faults/result.js'

export const note = (line: string): void => void process.stderr.write(`${line}\n`)

export function printProgress(event: ChaosEvent, label = ''): void {
  const words = describeEvent(event)
  if (words) process.stderr.write(`${(event.atMs / 1_000).toFixed(3).padStart(9)}  ${label}${words}\n`)
}
