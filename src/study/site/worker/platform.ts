/** What the model checker needs from a browser's event loop. Node's counterparts are in src/base/platform/. */
import { watchAmbient } from '../../../base/ambient-watch.js'
import type { RejectionScope } from '../../../cluster/sim/own-actor.js'

const waiting: (() => void)[] = []
const turns = new MessageChannel()
turns.port1.onmessage = () => waiting.shift()?.()

/** A timer would take 4 ms. */
function nextTask(callback: () => void): void {
  waiting.push(callback)
  turns.port2.postMessage(0)
}

const backgroundTask = (callback: () => void): void => void scheduler.postTask(callback, { priority: 'background' })

/** Chromium reports unhandled rejections before a background task that was posted earlier, which saves half the time. Firefox does not. */
const reportsRejectionsFirst = navigator.userAgent.includes('Chrome/')

/** Runs a callback after the pending promise callbacks, and after the task that reports their unhandled rejections. */
export function turn(callback: () => void): void {
  if (!('scheduler' in globalThis)) nextTask(() => nextTask(callback))
  else if (reportsRejectionsFirst) backgroundTask(callback)
  else backgroundTask(() => backgroundTask(callback))
}

const scopes = new Set<{
  readonly handle: (error: unknown) => void
  readonly onTimer: (() => void) | undefined
  readonly onAmbient: ((call: string) => void) | undefined
}>()

/** A browser cannot tell whose promise was rejected. Every open scope is told, and the model checker knows which actor is running. */
export const rejectionScope: RejectionScope = (signal, handle, onTimer, onAmbient) => {
  const scope = { handle, onTimer, onAmbient }
  if (!signal.aborted) scopes.add(scope)
  signal.addEventListener('abort', () => scopes.delete(scope), { once: true })
  return (run) => run()
}

/** Passes unhandled rejections and real timers, clocks and randomness to the open scopes. `onError` gets what belongs to none. */
export function watchEventLoop(onError: (error: unknown) => void): void {
  addEventListener('error', (event) => {
    event.preventDefault()
    onError(event.error)
  })
  addEventListener('unhandledrejection', (event) => {
    event.preventDefault()
    if (scopes.size === 0) onError(event.reason)
    for (const { handle } of scopes) handle(event.reason)
  })
  // Code that was written for Node then gets the same errors here.
  Object.assign(globalThis, { setImmediate: nextTask, clearImmediate: (timer: number) => clearTimeout(timer) })
  watchAmbient((call) => {
    for (const { onAmbient } of scopes) onAmbient?.(call)
  })
  for (const name of ['setTimeout', 'setInterval'] as const) {
    const start = globalThis[name]
    globalThis[name] = (...args) => {
      for (const { onTimer } of scopes) onTimer?.()
      return start(...args)
    }
  }
}
