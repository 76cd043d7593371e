/** A pod's deadlines are wall-clock times. This file keeps a step of the clock from stretching or skipping them. */
import type { Clock } from '../../../base/clock.js'
import type { Runtime } from '../runtime/runtime.js'
import type { PodState, Termination } from './pod-state.js'

/** Smaller differences are rounding and slewing. */
const stepMsMin = 1_000

/** Converts an exit's times from the runtime's clock. Back-offs of containers and Jobs count from `finishedAt`. */
export function inKubeletTime<Exit extends Pick<Termination, 'startedAt' | 'finishedAt'>>(
  exit: Exit,
  runtime: Runtime,
  clock: Clock,
): Exit {
  const aheadMs = runtime.now ? clock.now() - runtime.now() : 0
  if (Math.abs(aheadMs) < stepMsMin) return exit
  // 0 means that the time is unknown.
  const moved = (at: number): number => at && at + aheadMs
  return { ...exit, startedAt: moved(exit.startedAt), finishedAt: moved(exit.finishedAt) }
}

/** Returns a function to call before each use of the pod's deadlines. It moves them back when the clock has been set back. */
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
