/** A part of an actor that can be stopped while the actor lives on. */
import { onAbort } from '../base/abort.js'
import type { Timer } from '../base/clock.js'
import { CodedError } from '../base/errors.js'
import type { Context } from './context.js'

export interface Scope {
  /** The actor's context, with the scope's own signal, timers and background tasks. */
  readonly context: Context
  /** Aborts the signal and cancels the timers. Later timers never fire, and a task that fails does not crash the actor. */
  close(): void
}

export function openScope(parent: Context): Scope {
  const { clock } = parent
  const closing = new AbortController()
  const { signal } = closing
  const timers = new Set<Timer>()
  let isClosed = false
  parent.manyListeners(signal)
  onAbort(parent.signal, () => closing.abort(parent.signal.reason), signal)

  function own(timer: Timer): Timer {
    if (isClosed) timer.cancel()
    else timers.add(timer)
    return {
      cancel() {
        timers.delete(timer)
        timer.cancel()
      },
    }
  }
  const context: Context = {
    ...parent,
    signal,
    clock: {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      after(delayMs, run, purpose) {
        const fire = (): void => {
          timers.delete(timer)
          if (!isClosed) run()
        }
        const timer = clock.after(delayMs, fire, purpose)
        return own(timer)
      },
      every: (periodMs, run) => own(clock.every(periodMs, run)),
    },
    spawn: (label, run) =>
      parent.spawn(label, () =>
        run().catch((error: unknown) => {
          if (!isClosed) throw error
        }),
      ),
  }
  return {
    context,
    close() {
      isClosed = true
      for (const timer of timers) timer.cancel()
      closing.abort(new CodedError('Cancelled', `"${parent.self.name}" is starting again`))
    },
  }
}
