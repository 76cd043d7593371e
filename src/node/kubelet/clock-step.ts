/** A pod's deadlines are wall-clock times. When the clock is set back, they move with it, so that no wait grows by the step. */
import type { Clock } from '../../base/clock.js'
import type { PodState } from './pod-state.js'

/** Smaller differences are rounding and slewing. */
const stepMsMin = 1_000

/** Returns a function to call before each use of the pod's deadlines. */
export function followClockSteps(clock: Clock, state: PodState): () => void {
  let offset = clock.now() - clock.monotonic()
  return () => {
    const before = offset
    offset = clock.now() - clock.monotonic()
    if (before - offset >= stepMsMin) moveBack(state, before - offset)
  }
}

function moveBack(state: PodState, ms: number): void {
  // 0 means that there is no deadline.
  const moved = (at = 0): number => at && at - ms
  state.volumesRetryAt = moved(state.volumesRetryAt)
  state.sandboxRetryAt = moved(state.sandboxRetryAt)
  if (state.ending) state.ending = { ...state.ending, since: moved(state.ending.since) }
  if (state.resize) state.resize = { ...state.resize, retryAt: moved(state.resize.retryAt) }
  if (state.sandboxResize) state.sandboxResize.retryAt = moved(state.sandboxResize.retryAt)
  for (const record of state.containers)
    for (const field of ['retryAt', 'resizeRetryAt', 'pullBackoffShownAt'] as const) record[field] = moved(record[field])
}
