/** A run cannot wait for an hour, because retries and heartbeats would use up its steps. So the long timeouts are shortened instead. */
import { epochMs } from '../../sim/timeline.js'
import type { Actor, ActorContext } from '../../user-actors/types.js'
import type { LabTest } from './types.js'

const timeoutMsMax = 5_000
const dayMs = 86_400_000

/** The time until a deadline can be negative after the clock has jumped. The context still reports a delay that is no number. */
const shortened = (ms: number): number => (Number.isFinite(ms) ? Math.min(Math.max(ms, 0), timeoutMsMax) : ms)

function withShortTimers(context: ActorContext): ActorContext {
  const now = (): number => context.now() + Math.floor((context.now() - epochMs) / timeoutMsMax) * dayMs
  return {
    ...context,
    now,
    after: (ms, run) => context.after(shortened(ms), run),
    every: (ms, run) => context.every(shortened(ms), run),
    sleep: (ms) => context.sleep(shortened(ms)),
  }
}

/** Lets a fault of over five seconds outlast the student's timeouts: no timer takes longer, and `now()` gains a day every five seconds. */
export function withShortTimeouts(test: LabTest): LabTest {
  const wrap = (exported: Actor<never>): Actor<never> =>
    typeof exported === 'function' ? (context, config) => exported(withShortTimers(context), config) : exported
  return {
    ...test,
    system: (solution) => test.system(Object.fromEntries(Object.entries(solution).map(([name, exported]) => [name, wrap(exported)]))),
  }
}
