/** What the server sees to of its own accord: names of what is due, each once however often it is said. */
import { ApiError } from '../../api/meta/status.js'
import type { Timer } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'

const retryMs = 500

export interface Due {
  add(name: string): void
}

/**
 * Has `see` look at each name that is added, until the server stops; it may say after how many milliseconds the name is due
 * again. What the store or somebody else kept from being done is tried again; any other error is a bug and ends the actor.
 * `label` says what it is, for the log.
 */
export function attend(context: Context, label: string, see: (name: string) => Promise<number | undefined>): Due {
  const { signal, clock, log } = context
  const names = new Set<string>()
  const timers = new Map<string, Timer>()
  let wake = (): void => {}
  const add = (name: string): void => {
    names.add(name)
    wake()
  }
  const again = (name: string, afterMs: number | undefined): void => {
    timers.get(name)?.cancel()
    timers.delete(name)
    if (afterMs !== undefined && !signal.aborted)
      timers.set(
        name,
        clock.after(afterMs, () => add(name)),
      )
  }
  const failed = (name: string, error: unknown): number => {
    if (!(error instanceof CodedError || error instanceof ApiError)) throw error
    if (!signal.aborted) log.warn('Reconcile failed; retrying', { what: label, name, message: messageOf(error) })
    return retryMs
  }
  signal.addEventListener('abort', () => wake(), { once: true })
  context.spawn(label, async () => {
    while (!signal.aborted) {
      const taken = [...names]
      names.clear()
      await Promise.all(taken.map(async (name) => again(name, await see(name).catch((error: unknown) => failed(name, error)))))
      if (names.size === 0 && !signal.aborted)
        await new Promise<void>((resolve) => {
          wake = resolve
        })
    }
    for (const timer of timers.values()) timer.cancel()
  })
  return { add }
}
