/** Lets a test decide when a product's timeout ends, so that it need not finish its steps before a short one. */
import { realTime } from '../../src/kernel/thread/real-time.js'

/**
 * Watches for timers of `delayMs` that the product starts on this thread. Configure a delay that no test reaches and nothing else uses.
 * Returns a function that fires the pending ones at once and returns their number.
 */
export function watchTimers(t, delayMs: number): () => number {
  const started = t.capture(realTime, 'setTimeout', realTime.setTimeout)
  const cleared = t.capture(realTime, 'clearTimeout', realTime.clearTimeout)
  const fire = () => {
    const cancelled = new Set(cleared().map(({ args }) => args[0]))
    const timers = started().filter(({ args, returned }) => args[1] === delayMs && !cancelled.has(returned))
    for (const { args, returned } of timers) {
      clearTimeout(returned)
      args[0]()
    }
    return timers.length
  }
  t.teardown(() => void fire())
  return fire
}
