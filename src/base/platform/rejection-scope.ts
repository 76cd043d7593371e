/** Attributes unhandled rejections, real timers and I/O to the user's code that caused them. */
import { AsyncLocalStorage, createHook } from 'node:async_hooks'
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
// Imported, because the grader replaces the global.
import process from 'node:process'
import * as timers from 'node:timers'
import * as timerPromises from 'node:timers/promises'
import { watchAmbient, watchCalls } from '../ambient-watch.js'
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

/**
 * Updates the named ES imports of node:crypto after its functions have been wrapped or restored. Node can do that only for all built-in
 * modules at once. So a test's fake timers are removed during the update, because they would otherwise stay in the named imports of
 * node:timers after the test.
 */
function syncCryptoImports(): void {
  const restorers = [timers, timerPromises].map((namespace) => {
    const { default: exported, ...imported } = namespace as unknown as { default: Record<string, unknown> }
    const faked = Object.entries(imported).filter(([name, value]) => exported[name] !== value)
    const fakes = Object.fromEntries(faked.map(([name]) => [name, exported[name]]))
    Object.assign(exported, Object.fromEntries(faked))
    return () => Object.assign(exported, fakes)
  })
  syncBuiltinESMExports()
  for (const restore of restorers) restore()
}

/**
 * Starts reporting uses of the real clock and of real randomness, and returns a function that stops it. The functions of node:crypto are
 * wrapped, because on Node 24 a synchronous call for random bytes creates no async resource for the hook to see.
 */
function watchAmbientCalls(): () => void {
  const report = (call: string): void => scope.getStore()?.onAmbient?.(call)
  const unwatchCrypto = watchCalls(crypto, ['randomBytes', 'randomFillSync', 'randomInt', 'randomUUID'], () => report(randomBytes))
  syncCryptoImports()
  const unwatchGlobals = watchAmbient(report)
  return () => {
    unwatchGlobals()
    unwatchCrypto()
    syncCryptoImports()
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
  // The scope closes one event loop iteration after the abort, because the abort itself can cause rejections.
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
  // Before Node 24, each promise of the scope has it as a property.
  const store = Object.freeze({ handle, onTimer, onAmbient })
  return (run) => scope.run(store, run)
}
