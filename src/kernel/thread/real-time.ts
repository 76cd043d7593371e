/**
 * Timers and clocks that a test's fake timers do not replace. The supervisor runs on the caller's thread and must keep up with actors on
 * other threads. build.mjs redirects the use of these globals in every module of src/ to this object.
 */
import { performance } from 'node:perf_hooks'
import timers from 'node:timers'
import { CodedError } from '../../base/errors.js'

/** The fakes of Jest, Vitest and Sinon refer to their clock, which keeps each original under its name with a leading underscore. */
function original<Owner, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  const value = owner[name] as Owner[Name] & { clock?: Record<string, Owner[Name]> }
  return value.clock?.[`_${name}`] ?? value
}

export const realTime = {
  setTimeout: original(timers, 'setTimeout'),
  clearTimeout: original(timers, 'clearTimeout'),
  setInterval: original(timers, 'setInterval'),
  clearInterval: original(timers, 'clearInterval'),
  setImmediate: original(timers, 'setImmediate'),
  clearImmediate: original(timers, 'clearImmediate'),
  queueMicrotask: original(globalThis, 'queueMicrotask'),
  nextTick: original(process, 'nextTick'),
  now: original(globalThis, 'Date').now,
  performance,
}

/** node:test keeps its originals private, so they are lost if it mocked them before this module loaded. Throws StartFailed then. */
export function requireRealTimers(): void {
  const { setTimeout, setInterval, setImmediate } = realTime
  if ([setTimeout, setInterval, setImmediate].some(({ name }) => name.includes('#createTimer')))
    throw new CodedError('StartFailed', 'Cannot start: Troupe was loaded while timers were mocked. Import it before mock.timers.enable().')
}
