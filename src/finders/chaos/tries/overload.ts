/**
 * Detects whether the machine was overloaded during a try, which is one run of a search. Under overload, clients send fewer requests and
 * failovers come late, so a pass would prove less. Overload is measured as lost time: the elapsed time minus LoadMeter's working time.
 */
import type { Clock } from '../../../base/clock.js'
import { LoadMeter, type Slowdown } from '../../../faults/load.js'

const sampleMs = 1_000
/** The length of the sliding window. It is longer than the start of another cluster, and about as long as a fault. */
const windowMs = 20_000
/** A parallel try is overloaded if it loses more than these shares of any one window, or of its whole duration. */
const lostShareMax = { window: 2 / 3, whole: 1 / 2 }
/**
 * A run without parallel tries is overloaded only if it loses more than both of these limits. They are higher, because such a run cannot be
 * given more room, and its application may fill the cores by itself.
 */
const lostAloneMax = { share: 3 / 4, ms: 15_000 }

export interface MachineLoad {
  readonly clock: Clock
  readonly slowdown: Slowdown
}

interface Sample {
  readonly atMs: number
  readonly lostMs: number
}

/**
 * Starts measuring, and returns a function that stops measuring and returns whether the machine was overloaded. `onOverload` is called
 * earlier, as soon as a parallel try has lost too much of one window.
 */
export function watchOverload({ clock, slowdown }: MachineLoad, isParallel: () => boolean, onOverload: () => void): () => boolean {
  const meter = new LoadMeter(clock, slowdown)
  const read = (): Sample => ({ atMs: clock.monotonic(), lostMs: clock.monotonic() - meter.workMs() })
  const first = read()
  const samples = [first]
  let hasLostWindow = false
  function sample(): Sample {
    const now = read()
    const before = samples.findLast(({ atMs }) => atMs <= now.atMs - windowMs) ?? first
    hasLostWindow ||= now.lostMs - before.lostMs > lostShareMax.window * windowMs
    samples.push(now)
    return now
  }
  const timer = clock.every(sampleMs, () => {
    sample()
    if (hasLostWindow && isParallel()) onOverload()
  })
  return () => {
    const { atMs, lostMs } = sample()
    timer.cancel()
    meter.stop()
    if (!isParallel()) return lostMs > Math.max(lostAloneMax.ms, lostAloneMax.share * (atMs - first.atMs))
    return hasLostWindow || lostMs > lostShareMax.whole * (atMs - first.atMs)
  }
}
