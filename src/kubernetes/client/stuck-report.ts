/** Reports a reflector that keeps failing. Short failures, such as a restart of the API server, are not reported. */
import { asHeartbeat, type Clock, type Timer } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'

const stuckAfterMs = 10_000
/** A watch without events counts as working once it has stayed open this long. */
const healthyAfterMs = 1_000

export interface StuckReport {
  failed(error: unknown): void
  watchOpened(): void
  clear(): void
}

/** `report` gets the last error's message, and undefined when the problem is over. */
export function createStuckReport(clock: Clock, report: (cause: string | undefined) => void): StuckReport {
  let failingSince: number | undefined
  let isReported = false
  let probation: Timer | undefined
  const clear = (): void => {
    probation?.cancel()
    if (isReported) report(undefined)
    failingSince = probation = undefined
    isReported = false
  }
  return {
    clear,
    failed(error) {
      probation?.cancel()
      failingSince ??= clock.monotonic()
      if (clock.monotonic() - failingSince < stuckAfterMs) return
      isReported = true
      report(messageOf(error))
    },
    watchOpened() {
      probation?.cancel()
      if (failingSince !== undefined) probation = clock.after(healthyAfterMs, clear, asHeartbeat)
    },
  }
}
