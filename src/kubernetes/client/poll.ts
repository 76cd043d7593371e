/** Polling for an actor that has no informer for a resource. */

import { onAbort } from '../../base/abort.js'
import { sleep, type TimerPurpose } from '../../base/clock.js'
import type { Context } from '../../kernel/context.js'
import { resourceKeyOf } from '../api/meta/object.js'
import type { ResourceType } from './resources.js'

export interface PollOptions {
  readonly context: Context
  /** What the check reads. */
  readonly resource: ResourceType
  /** The pause doubles from the first to the longest. */
  readonly firstMs: number
  readonly maxMs: number
  readonly purpose: TimerPurpose
}

/**
 * Repeats `check` until it returns true or throws. When the barrier names a change of the resource that no check has seen, the pause ends
 * early, so a settled cluster has no poll left that would succeed.
 */
export async function pollUntil({ context, resource, firstMs, maxMs, purpose }: PollOptions, check: () => Promise<boolean>): Promise<void> {
  const polling = new AbortController()
  let pause = new AbortController()
  let named = 0
  let seen = 0
  onAbort(context.signal, () => pause.abort(), polling.signal)
  context.activity.declare((goals) => {
    named = Math.max(named, goals[resourceKeyOf(resource)] ?? 0)
    if (seen >= named) return []
    pause.abort()
    return [{ kind: 'work', what: purpose.what }]
  }, polling.signal)
  try {
    for (let pauseMs = firstMs; ; pauseMs = Math.min(2 * pauseMs, maxMs)) {
      const revision = named
      if (await check()) return
      seen = revision
      pause = new AbortController()
      context.signal.throwIfAborted()
      await sleep(context.clock, pauseMs, pause.signal, purpose).catch(() => context.signal.throwIfAborted())
    }
  } finally {
    polling.abort()
  }
}

/** Runs `read` when settled() names a change of the resource that no earlier read has seen, and makes it wait. `read` must not reject. */
export function readWhenSettling(context: Context, resource: ResourceType, read: () => Promise<void>): void {
  let seen = 0
  let isReading = false
  context.activity.declare((goals, kinds) => {
    const goal = goals[resourceKeyOf(resource)] ?? 0
    if (!kinds.includes('check') || seen >= goal) return []
    if (!isReading) {
      isReading = true
      context.spawn(`read ${resource.resource}`, async () => {
        await read()
        seen = goal
        isReading = false
      })
    }
    return [{ kind: 'work', what: `reading ${resource.resource}` }]
  }, context.signal)
}
