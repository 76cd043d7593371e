/** The Clock port on the machine's time and Node's timers. */
import type { Clock } from '../clock.js'

/** Node's longest timer delay, about 24 days. Longer delays are treated as "never" and clamped. */
const timerMsMax = 2 ** 31 - 1

/** Returns the real clock. With `unref`, its timers do not keep the process alive. */
export function createSystemClock({ unref = false }: { readonly unref?: boolean } = {}): Clock {
  return {
    now: () => Date.now(),
    monotonic: () => performance.now(),
    after(delayMs, run) {
      const timer = setTimeout(run, Math.min(delayMs, timerMsMax))
      if (unref) timer.unref()
      return { cancel: () => clearTimeout(timer) }
    },
    every(periodMs, run) {
      const timer = setInterval(run, periodMs)
      if (unref) timer.unref()
      return { cancel: () => clearInterval(timer) }
    },
  }
}
