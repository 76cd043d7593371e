/**
 * Limits how many threads load their code at once: one per core, in the order requested. Loading is pure computation, so more would
 * only delay the store and the API server, which are requested first and which every other actor waits for.
 */
import { availableParallelism } from 'node:os'
import { whenNoHeapFloor } from './heap-floor.js'

export interface Launcher {
  /** Runs `launch` when it is its turn; `launch` calls `loaded` once, when the next may begin. */
  ask(launch: (loaded: () => void) => void): void
}

export function createLauncher(atOnce = availableParallelism()): Launcher {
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
      whenNoHeapFloor(() => launch(loaded))
    }
  }
  return {
    ask(launch) {
      waiting.push(launch)
      next()
    },
  }
}
