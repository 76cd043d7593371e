/** Starts temporary clusters one at a time, because a start keeps the cores busy, and chooses its ports before it listens on them. */
import { setTimeout } from 'node:timers/promises'

/**
 * The pause between two starts: `factor` times the duration of the last start, up to `msMax`. Starts and deployments in quick succession
 * would overload the tries that are running.
 */
const pause = { factor: 3, msMax: 15_000 }

let queue: Promise<unknown> = Promise.resolve()
let last = { isSide: false, pauseEndsAt: 0 }

/**
 * Queues a start. It pauses first only if this start or the previous one is for a side cluster, which runs tries in parallel with the main
 * cluster. `signal` ends the pause, but does not cancel the start.
 */
export function startInTurn<T>(isSide: boolean, signal: AbortSignal, start: () => Promise<T>): Promise<T> {
  const starting = queue.then(async () => {
    const pauseMs = isSide || last.isSide ? last.pauseEndsAt - performance.now() : 0
    if (pauseMs > 0) await setTimeout(pauseMs, undefined, { signal }).catch(() => {})
    const beganAt = performance.now()
    const started = await start()
    const now = performance.now()
    last = { isSide, pauseEndsAt: now + Math.min(pause.msMax, pause.factor * (now - beganAt)) }
    return started
  })
  queue = starting.catch(() => {})
  return starting
}
