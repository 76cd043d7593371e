/** A deduplicating work queue for the API server's internal controllers. */

import { asCheck, asTimer, type Timer } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { createQueueMetrics } from '../../../base/queue-metrics.js'
import type { Context } from '../../../kernel/context.js'
import { ApiError } from '../../api/meta/status.js'

const retryMs = 500

export interface ReconcileQueue {
  add(name: string): void
  addAfter(name: string, afterMs: number): void
}

/**
 * Calls `reconcile` for each added name until the server stops. `reconcile` may return a delay in milliseconds to requeue the name. An
 * ApiError or CodedError is retried. Any other error is a bug and crashes the actor. `label` names the controller in logs and metrics.
 * `mayWrite` says whether a requeued name has something to write, for the barrier.
 */
export function startReconciler(
  context: Context,
  label: string,
  reconcile: (name: string) => Promise<number | undefined>,
  mayWrite: (name: string) => boolean = () => true,
): ReconcileQueue {
  const { signal, clock, log } = context
  const names = new Set<string>()
  const timers = new Map<string, Timer>()
  const metrics = createQueueMetrics(context.metrics, context.steadyClock, label)
  let wake = (): void => {}
  const isHeld = (): boolean => context.resets.state.phase === 'held'
  const add = (name: string): void => {
    names.add(name)
    metrics.added(name)
    wake()
  }
  const requeue = (name: string, afterMs: number | undefined, isRetry = false): void => {
    timers.get(name)?.cancel()
    timers.delete(name)
    if (afterMs !== undefined) metrics.delayed()
    if (afterMs !== undefined && !signal.aborted)
      timers.set(
        name,
        clock.after(
          afterMs,
          () => add(name),
          isRetry ? asTimer(`${label}: retrying ${name}`) : asCheck(`${label}: checking ${name}`, () => mayWrite(name)),
        ),
      )
  }
  const failed = (name: string, error: unknown): void => {
    if (!(error instanceof CodedError || error instanceof ApiError)) throw error
    if (!signal.aborted && !isHeld()) log.warn('Reconcile failed; retrying', { what: label, name, message: messageOf(error) })
    if (isHeld()) add(name)
    else requeue(name, retryMs, true)
  }
  signal.addEventListener('abort', () => wake(), { once: true })
  context.resets.onPhase(() => wake(), signal)
  context.activity.declare(() => [...names].map((name) => ({ kind: 'work', what: `${label}: reconciling ${name}` })), signal)
  context.spawn(label, async () => {
    while (!signal.aborted) {
      const taken = isHeld() ? [] : [...names]
      for (const name of taken) names.delete(name)
      const done = Promise.all(
        taken.map((name) => {
          metrics.started(name)
          const reconciled = reconcile(name)
          const finished = (): void => metrics.finished(name)
          reconciled.then(finished, finished)
          return reconciled.then(
            (afterMs) => requeue(name, afterMs),
            (error: unknown) => failed(name, error),
          )
        }),
      )
      if (taken.length > 0) context.activity.during({ kind: 'work', what: `${label}: reconciling ${taken[0]}` }, done, signal)
      await done
      if ((names.size === 0 || isHeld()) && !signal.aborted)
        await new Promise<void>((resolve) => {
          wake = resolve
        })
    }
    for (const timer of timers.values()) timer.cancel()
  })
  return { add, addAfter: requeue }
}
