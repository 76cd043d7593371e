/**
 * Shortens a solution's long timeouts. A run cannot wait for a timeout of an hour, because retries and heartbeats would use up its steps.
 */
import { epochMs } from '../../cluster/sim/timeline.js'
import type { Actor, ActorContext } from '../user-actors/types.js'
import type { LabTest } from './types.js'

const timeoutMsMax = 5_000
const dayMs = 86_400_000

/**
 * Clamps a delay to between 0 and `timeoutMsMax`. A solution may compute a negative delay after `now()` has jumped. A value that is not a
 * finite number is passed on, so that the context reports it.
 */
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
