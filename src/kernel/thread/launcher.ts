/**
 * Limits how many threads load their code at once to one per core, in request order. Loading is CPU-bound, so more would only delay the
 * store and the API server, which are requested first and which every other actor waits for.
 */
import { availableParallelism } from 'node:os'

export interface LoadLimiter {
  /** Queues `launch`, which must call `loaded` to let the next thread start. */
  schedule(launch: (loaded: () => void) => void): void
}

export function createLoadLimiter(atOnce = availableParallelism()): LoadLimiter {
  const waiting: ((loaded: () => void) => void)[] = []
  let loading = 0
  const next = (): void => {
    while (loading < atOnce) {
      const launch = waiting.shift()
      if (!launch) return
      loading++
      let done = false
      const loaded = (): void => {
        if (done) return
        done = true
        loading--
        next()
      }
      launch(loaded)
    }
  }
  return {
    schedule(launch) {
      waiting.push(launch)
      next()
    },
  }
}
