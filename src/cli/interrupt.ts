/** Signal handling for commands that run until they are stopped. */
import { constants } from 'node:os'
import { exitCodes } from './exit-codes.js'

/** The first signal aborts `signal` and resolves `stopped` with the exit code. A second one ends the process at once. */
export function onInterrupt(): { signal: AbortSignal; stopped: Promise<number> } {
  const interrupt = new AbortController()
  const stopped = new Promise<number>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
      process.on(signal, () => {
        if (interrupt.signal.aborted) process.exit(128 + constants.signals[signal])
        interrupt.abort()
        resolve(signal === 'SIGTERM' ? exitCodes.ok : 128 + constants.signals[signal])
      })
  })
  return { signal: interrupt.signal, stopped }
}
