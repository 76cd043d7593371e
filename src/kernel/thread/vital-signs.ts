/**
 * A thread's heartbeat, memory usage and current message. They are kept in shared memory, so that the host can read them even when the
 * thread is hung or dead.
 *
 * Layout, in 32-bit words:
 * [0] heartbeat count
 * [1] heap size, in KiB
 * [2] memory outside the heap (mostly ArrayBuffers), in KiB
 * [3] byte length of the current message, or 0 for none
 * [4] the thread's OS id, or 0 if unavailable
 * [5] set by the host to ask the actor to exit
 * The current message follows as JSON. It is published only while the host is looking for a poison message.
 */
import type { Culprit } from '../poison.js'
import { collectWhenIdle } from './idle-collection.js'
import { ownThreadId } from './thread-time.js'

/** The size of the words before the message. */
export const headBytes = 24
const messageBytesMax = 4_072

export function createVitalSigns(): SharedArrayBuffer {
  return new SharedArrayBuffer(headBytes + messageBytesMax)
}

const memoryPeriodMs = 400

/** The actors of a shared thread use one heartbeat timer. */
const beating = new Set<Int32Array>()
let timer: NodeJS.Timeout | undefined
let threadId: number | undefined
let memory = { at: Number.NEGATIVE_INFINITY, heapUsed: 0, heapTotal: 0, external: 0 }

function beatOne(cells: Int32Array): void {
  Atomics.add(cells, 0, 1)
  Atomics.store(cells, 1, Math.round(memory.heapUsed / 1024))
  Atomics.store(cells, 2, Math.round(memory.external / 1024))
}

/** Measuring takes several system calls, so the actors of a thread share one reading for a while. */
export function recentMemory(): { readonly heapUsed: number } {
  const at = performance.now()
  if (at - memory.at >= memoryPeriodMs) memory = { at, ...process.memoryUsage() }
  return memory
}

/** Records a heartbeat for every actor in this thread. */
export function beatNow(): void {
  recentMemory()
  for (const cells of beating) beatOne(cells)
}

/** Starts an actor's heartbeat in the calling thread. Returns a function that stops it. */
export function beat(signs: SharedArrayBuffer, periodMs: number): () => void {
  const cells = new Int32Array(signs)
  threadId ??= ownThreadId()
  Atomics.store(cells, 4, threadId)
  if (beating.size === 0) {
    beatNow()
    const collectIfDue = collectWhenIdle()
    timer = setInterval(() => {
      beatNow()
      collectIfDue(memory.heapTotal)
    }, periodMs)
  }
  beating.add(cells)
  beatOne(cells)
  return () => {
    if (beating.delete(cells) && beating.size === 0) clearInterval(timer)
  }
}

/** Asks an actor to exit. Unlike a message, this also reaches an actor during an injected hang. */
export function requestEnd(signs: SharedArrayBuffer): void {
  Atomics.store(new Int32Array(signs), 5, 1)
}

export function isEndRequested(signs: SharedArrayBuffer): boolean {
  return Atomics.load(new Int32Array(signs), 5) === 1
}

export interface VitalSigns {
  readonly beats: number
  readonly heapBytes: number
  /** Memory outside the heap, such as ArrayBuffers. The heap limit does not cover it. */
  readonly externalBytes: number
  /** For readThreadTime(). */
  readonly threadId: number
}

export function readVitalSigns(signs: SharedArrayBuffer): VitalSigns {
  const cells = new Int32Array(signs)
  return {
    beats: Atomics.load(cells, 0),
    heapBytes: Atomics.load(cells, 1) * 1024,
    externalBytes: Atomics.load(cells, 2) * 1024,
    threadId: Atomics.load(cells, 4),
  }
}

/** Publishes the message whose handler is about to run. Undefined clears it. */
export function publishCurrentMessage(signs: SharedArrayBuffer, message: Culprit | undefined): void {
  const cells = new Int32Array(signs)
  if (!message) {
    Atomics.store(cells, 3, 0)
    return
  }
  const bytes = new TextEncoder().encode(JSON.stringify(message))
  if (bytes.length > messageBytesMax) {
    Atomics.store(cells, 3, 0)
    return
  }
  new Uint8Array(signs, headBytes).set(bytes)
  Atomics.store(cells, 3, bytes.length)
}

/** Returns the message that a dead thread was handling, if it was published. */
export function readCurrentMessage(signs: SharedArrayBuffer): Culprit | undefined {
  const length = Atomics.load(new Int32Array(signs), 3)
  if (length === 0) return undefined
  // Copied, because TextDecoder does not accept shared memory.
  return JSON.parse(new TextDecoder().decode(new Uint8Array(signs, headBytes, length).slice())) as Culprit
}
