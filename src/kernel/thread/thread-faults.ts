/**
 * Injected hangs and memory exhaustion. Each runs in a turn of its own and does not return to the event loop once the thread is
 * doomed, because Node aborts the whole process when a worker is terminated inside native code such as its HTTP parser.
 */
import { writeSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'
import { limits } from '../../base/limits.js'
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

const chunkMiB = 8

/** Keeps beating, so that it ends as out of memory and not as hung. A process needs its event loop to send the beats. */
function fillHeap(taken: unknown[]): void {
  do {
    if (taken.length * chunkMiB >= limits.heapMiBDefault) endAsOutOfMemory()
    taken.push(new Array((chunkMiB * 2 ** 20) / Float64Array.BYTES_PER_ELEMENT).fill(0.5))
    beatNow()
  } while (!isMainThread)
  setImmediate(() => fillHeap(taken))
}

/** Ends the thread or process the way that Node does. Really filling a larger heap could exhaust the machine. */
function endAsOutOfMemory(): never {
  const message = `JavaScript heap out of memory, after an injected fault took ${limits.heapMiBDefault} MiB`
  if (isMainThread) {
    writeSync(2, `FATAL ERROR: ${message}\n`)
    process.abort()
  }
  process.removeAllListeners('uncaughtException')
  throw Object.assign(new Error(message), { code: 'ERR_WORKER_OUT_OF_MEMORY' })
}
