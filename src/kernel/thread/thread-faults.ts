/**
 * Injected hangs and memory exhaustion. Each runs in a turn of its own and does not return to the event loop once the thread is
 * doomed, because Node aborts the whole process when a worker is terminated inside native code such as its HTTP parser.
 */
import { isMainThread } from 'node:worker_threads'
import type { Platform } from '../platform.js'
import { beatNow, isEndRequested } from './vital-signs.js'

/** `end` ends the actor; it is called when the host asks for that during a hang. */
export function createFatalFaultInjector(signs: SharedArrayBuffer, end: () => void): NonNullable<Platform['injectFatalFault']> {
  return (fault) => {
    setImmediate(() => {
      if (fault.type === 'out-of-memory') return fillHeap([])
      const until = performance.now() + (fault.forMs ?? Number.POSITIVE_INFINITY)
      while (performance.now() < until) if (isEndRequested(signs)) return end()
    })
  }
}

/** Keeps beating, so that it ends as out of memory and not as hung. A process needs its event loop to send the beats. */
function fillHeap(taken: unknown[]): void {
  do {
    taken.push(new Array(1_000_000).fill(0.5))
    beatNow()
  } while (!isMainThread)
  setImmediate(() => fillHeap(taken))
}
