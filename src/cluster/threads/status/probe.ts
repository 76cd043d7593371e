import { type Clock, sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Problem } from './types.js'

/** Long enough for an overloaded machine, and for a failover between API servers. */
const timeoutMs = 15_000
/** Failures for less than this may be an election or a restart. */
const retryWindowMs = 3_000
const retryMs = 250

/** The problems that `check` finds, or its error as a problem of `actor` if it keeps rejecting. */
export async function probe(clock: Clock, actor: string, check: (timeoutMs: number) => Promise<Problem[]>): Promise<Problem[]> {
  const began = clock.monotonic()
  const elapsed = (): number => clock.monotonic() - began
  for (let attempt = 1; ; attempt++)
    try {
      return await check(Math.max(timeoutMs - elapsed(), retryWindowMs))
    } catch (error) {
      if (elapsed() >= timeoutMs || (attempt > 1 && elapsed() >= retryWindowMs)) return [{ actor, message: messageOf(error) }]
      await sleep(clock, retryMs)
    }
}
