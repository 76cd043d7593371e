/** The real clock, random seeds and event loop scheduling. Code that needs the machine's time or randomness gets it here. */
import { AsyncLocalStorage, createHook } from 'node:async_hooks'
import { randomBytes } from 'node:crypto'
import { watchAmbient } from '../../base/ambient-watch.js'
import type { Clock } from '../../base/clock.js'

/** Node's longest timer delay, about 24 days. Longer delays are treated as "never" and clamped. */
const timerMsMax = 2 ** 31 - 1

/** Returns the real clock. With `unref`, its timers do not keep the process alive. */
export function createSystemClock({ unref = false }: { readonly unref?: boolean } = {}): Clock {
  return {
    now: () => Date.now(),
    monotonic: () => performance.now(),
    after(delayMs, run) {
      const timer = setTimeout(run, Math.min(delayMs, timerMsMax))
      if (unref) timer.unref()
      return { cancel: () => clearTimeout(timer) }
    },
    every(periodMs, run) {
      const timer = setInterval(run, periodMs)
      if (unref) timer.unref()
      return { cancel: () => clearInterval(timer) }
    },
  }
}

/** Returns a cryptographically random seed. */
export function randomSeed(): string {
  return randomBytes(16).toString('hex')
}

/** Runs `run` in a later event loop iteration, after pending I/O. */
export function defer(run: () => void): void {
  setImmediate(run)
}

/** The number of setImmediate() callbacks that are scheduled in one batch. */
const turnsAhead = 64
let waiting: (() => void)[] = []
let scheduled = 0

function turn(): void {
  scheduled--
  const due = waiting
  waiting = []
  for (const run of due) run()
}

/**
 * Calls `run` once the microtask queue has drained. Node drains it between any two setImmediate() callbacks, so these are scheduled in
 * batches: a full event loop iteration for each would cost three times as much.
 */
export function nextTurn(run: () => void): void {
  waiting.push(run)
  if (scheduled > 0) return
  for (; scheduled < turnsAhead; scheduled++) setImmediate(turn)
}

const scope = new AsyncLocalStorage<{
  readonly handle: (error: unknown) => void
  readonly onTimer: (() => void) | undefined
  readonly onAmbient: ((call: string) => void) | undefined
}>()
/** The async resources that reveal a use of Node's own modules. */
const ambientResources = new Map([
  ['RANDOMBYTESREQUEST', 'random bytes of node:crypto'],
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
  if (onAmbient) unwatchAmbient ??= watchAmbient((call) => scope.getStore()?.onAmbient?.(call))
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

/** Enough for every actor of a default cluster. With a thousand nodes, a whole vector clock would outweigh most messages. */
export const unrecordedSlots = 64
