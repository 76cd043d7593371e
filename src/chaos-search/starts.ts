/** A start keeps the cores busy, and chooses ports before it listens on them. So temporary clusters start one after another. */
import { setTimeout } from 'node:timers/promises'

/** Two starts and deployments in a row would overload the tries that run beside them. The pause is a multiple of the last start's time. */
const pause = { factor: 3, msMax: 15_000 }

let queue: Promise<unknown> = Promise.resolve()
let last = { isSide: false, pauseEndsAt: 0 }

/** A search without side clusters never pauses. The signal only ends the pause. */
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
