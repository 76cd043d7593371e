/** Measures how much the machine's load slows this thread down. */
import type { Slowdown } from '../../../../faults/load.js'
import { currentLoad, ownThreadId, readThreadTime, type ThreadTime } from '../../../../kernel/thread/thread-time.js'

const periodMs = 500
/** A cluster's own threads cause this much on a small machine. */
const negligible = 2
const slowdownMax = 8
/** A thread that hardly runs would make a few slow wake-ups look like overload. */
const busyShareMin = 0.1

/** On Linux, from the time that the thread waited for a core. Elsewhere, from the load average. */
export function measureSlowdown(): Slowdown {
  let before: ThreadTime | undefined
  let measuredAt = Number.NEGATIVE_INFINITY
  let slowdown = 1
  return () => {
    const passedMs = performance.now() - measuredAt
    if (passedMs < periodMs) return slowdown
    measuredAt = performance.now()
    const after = readThreadTime(ownThreadId())
    const measured =
      before && after && passedMs < 10 * periodMs
        ? 1 + (after.queuedMs - before.queuedMs) / Math.max(after.ranMs - before.ranMs, busyShareMin * passedMs)
        : currentLoad()
    before = after
    slowdown = measured < negligible ? 1 : Math.min(slowdownMax, measured)
    return slowdown
  }
}
