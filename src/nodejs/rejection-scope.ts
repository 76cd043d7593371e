/** Attributes unhandled rejections, real timers and I/O to the user's code that caused them. */
import { AsyncLocalStorage, createHook } from 'node:async_hooks'
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { watchAmbient, watchCalls } from '../base/ambient-watch.js'
import { defer } from './event-loop.js'

const scope = new AsyncLocalStorage<{
  readonly handle: (error: unknown) => void
  readonly onTimer: (() => void) | undefined
  readonly onAmbient: ((call: string) => void) | undefined
}>()
const randomBytes = 'random bytes of node:crypto'
/** The async resources that reveal a use of Node's own modules. */
const ambientResources = new Map([
  ['RANDOMBYTESREQUEST', randomBytes],
  ['FSREQCALLBACK', 'node:fs'],
  ['FSREQPROMISE', 'node:fs'],
  ['TCPWRAP', 'a socket'],
])
const timerHook = createHook({
  init(_, type) {
    if (type === 'Timeout') scope.getStore()?.onTimer?.()
    const resource = ambientResources.get(type)
    if (resource) scope.getStore()?.onAmbient?.(resource)
  },
})
let unwatchAmbient: (() => void) | undefined
let rejectionScopes = 0

/** Returns a function that ends the watch. On Node 24, a synchronous call for random bytes creates no async resource, so it is wrapped. */
function watchAmbientCalls(): () => void {
  const report = (call: string): void => scope.getStore()?.onAmbient?.(call)
  const unwatchCrypto = watchCalls(crypto, ['randomBytes', 'randomFillSync', 'randomInt', 'randomUUID'], () => report(randomBytes))
  // This makes named imports of node:crypto follow the change.
  syncBuiltinESMExports()
  const unwatchGlobals = watchAmbient(report)
  return () => {
    unwatchGlobals()
    unwatchCrypto()
    syncBuiltinESMExports()
  }
}

/** For other 'unhandledRejection' listeners: whether the current rejection belongs to a scope. */
export const isInRejectionScope = (): boolean => scope.getStore() !== undefined

function dispatchRejection(error: unknown): void {
  const handle = scope.getStore()?.handle
  if (handle) handle(error)
  else if (process.listenerCount('unhandledRejection') === 1) throw error
}

/**
 * Returns a function that runs code whose unhandled rejections go to `handle` instead of ending the thread, until `signal` aborts.
 * `onTimer` is called when that code starts a real timer, and `onAmbient` when it uses the real clock, real randomness or I/O.
 */
export function rejectionScope(
  signal: AbortSignal,
  handle: (error: unknown) => void,
  onTimer?: () => void,
  onAmbient?: (call: string) => void,
): <T>(run: () => T) => T {
  if (onTimer) timerHook.enable()
  if (onAmbient) unwatchAmbient ??= watchAmbientCalls()
  if (rejectionScopes++ === 0) process.on('unhandledRejection', dispatchRejection)
  // One turn later, because the abort itself can cause rejections.
  const close = () =>
    defer(() => {
      if (--rejectionScopes > 0) return
      process.off('unhandledRejection', dispatchRejection)
      scope.disable()
      timerHook.disable()
      unwatchAmbient?.()
      unwatchAmbient = undefined
    })
  if (signal.aborted) close()
  else signal.addEventListener('abort', close, { once: true })
  const store = { handle, onTimer, onAmbient }
  return (run) => scope.run(store, run)
}
