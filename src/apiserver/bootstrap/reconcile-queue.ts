/** A deduplicating work queue for the API server's internal controllers. */
import { ApiError } from '../../api/meta/status.js'
import type { Timer } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'

const retryMs = 500

export interface ReconcileQueue {
  add(name: string): void
}

/**
 * Calls `reconcile` for each added name until the server stops. `reconcile` may return a delay in milliseconds to requeue the name. An
 * ApiError or CodedError is retried. Any other error is a bug and crashes the actor. `label` names the controller in logs.
 */
export function startReconciler(context: Context, label: string, reconcile: (name: string) => Promise<number | undefined>): ReconcileQueue {
  const { signal, clock, log } = context
  const names = new Set<string>()
  const timers = new Map<string, Timer>()
  let wake = (): void => {}
  const add = (name: string): void => {
    names.add(name)
    wake()
  }
  const requeue = (name: string, afterMs: number | undefined): void => {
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
      await Promise.all(taken.map(async (name) => requeue(name, await reconcile(name).catch((error: unknown) => failed(name, error)))))
      if (names.size === 0 && !signal.aborted)
        await new Promise<void>((resolve) => {
          wake = resolve
        })
    }
    for (const timer of timers.values()) timer.cancel()
  })
  return { add }
}
