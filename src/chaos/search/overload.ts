/** Tells whether the machine kept up with a try. Under overload, clients do less and failovers come late, so a pass would show less. */
import type { Clock } from '../../base/clock.js'
import { LoadMeter, type Slowdown } from '../load.js'

const sampleMs = 1_000
/** Longer than the start of another cluster, and about as long as a fault. */
const windowMs = 20_000
/** The shares of the time that a try may lose to the load. */
const lostShareMax = { window: 2 / 3, whole: 1 / 2 }

/** Starts to measure. The function ends that, and returns whether the machine was overloaded. */
export function watchOverload(clock: Clock, slowdown: Slowdown): () => boolean {
  const meter = new LoadMeter(clock, slowdown)
  const read = () => ({ atMs: clock.monotonic(), lostMs: clock.monotonic() - meter.workMs() })
  const first = read()
  const samples = [first]
  const timer = clock.every(sampleMs, () => void samples.push(read()))
  return () => {
    const last = read()
    timer.cancel()
    meter.stop()
    const lostInWindow = [...samples, last].map(
      ({ atMs, lostMs }) => lostMs - (samples.findLast((one) => one.atMs <= atMs - windowMs) ?? first).lostMs,
    )
    return last.lostMs > lostShareMax.whole * (last.atMs - first.atMs) || lostInWindow.some((ms) => ms > lostShareMax.window * windowMs)
  }
}
