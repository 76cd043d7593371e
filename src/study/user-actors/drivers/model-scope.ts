/**
 * A rejection scope, which attributes unhandled rejections to the actor that caused them, with an addition for the model checker. It uses
 * async hooks to detect that a step has queued no callback, so that the checker need not wait for a turn of the event loop.
 */
import { AsyncResource, createHook } from 'node:async_hooks'
import { defer } from '../../../base/platform/event-loop.js'
import { isInRejectionScope, rejectionScope } from '../../../base/platform/rejection-scope.js'
import type { ModelScope, StepWatch } from '../model/local.js'
import type { SystemDefinition } from '../types.js'

let events = 0
const watches = new Set<Watch>()

/** Code can queue a callback only by creating an async resource, such as a promise, or by resolving a promise. */
const hook = createHook({
  init(id, type) {
    events++
    if (type === 'PROMISE' && isInRejectionScope()) for (const { unsettled } of watches) unsettled.add(id)
  },
  promiseResolve(id) {
    events++
    for (const { unsettled } of watches) unsettled.delete(id)
  },
})

class Watch implements StepWatch {
  unsettled = new Set<number>()
  #events = 0

  begin(unsettled: Set<number>): void {
    this.unsettled = unsettled
    this.#events = events
  }

  /** No hook reports a promise that is resolved with another, so an actor with an unsettled promise is never known to be idle. */
  isIdle(): boolean {
    return this.#events === events && this.unsettled.size === 0
  }
}

/** Tests whether the async hook is really called. Bun and Deno accept hooks, but do not call them. */
function hookWorks(): boolean {
  const idle = (): void => {}
  let settle = idle
  const actions = [() => new Promise<void>((resolve) => (settle = resolve)), () => settle(), () => queueMicrotask(idle)]
  return actions.every((act) => {
    const before = events
    act()
    return events > before
  })
}

export const modelScope: ModelScope = (signal, ...listeners) => {
  const enter = rejectionScope(signal, ...listeners)
  if (signal.aborted) return enter
  const watch = new Watch()
  watches.add(watch)
  hook.enable()
  const close = (): void => {
    watches.delete(watch)
    // One turn later, so that the hook stays on between the runs of a search.
    defer(() => watches.size === 0 && hook.disable())
  }
  signal.addEventListener('abort', close, { once: true })
  if (!hookWorks()) return enter
  // Restoring a captured context is cheaper than creating one.
  const resource = enter(() => new AsyncResource('TroupeActor'))
  return Object.assign(<T>(run: () => T): T => resource.runInAsyncScope(run), { watch })
}

/** Chooses the scope for a system. Only a system with `faults` runs in the model checker, and the hook would just slow down the others. */
export const scopeOf = ({ faults }: SystemDefinition): ModelScope => (faults ? modelScope : rejectionScope)
