/** Requests to an actor that may be dormant or restarting. */
import { type Clock, sleep } from '../base/clock.js'
import { codeOf } from '../base/errors.js'

const retryMs = 50

/** Repeats `request`, which must be idempotent, until the actor is there to handle it or the signal is aborted. */
export async function whenActive<T>(clock: Clock, activate: () => void, signal: AbortSignal, request: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      const result = await request()
      // An aborted stream ends like a complete one.
      signal.throwIfAborted()
      return result
    } catch (error) {
      if (codeOf(error) !== 'ActorNotRunning' && codeOf(error) !== 'ActorDown') throw error
    }
    activate()
    await sleep(clock, retryMs, signal)
  }
}
