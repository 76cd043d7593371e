/**
 * What a thread shows of itself in memory it shares with its host, so that it can be read when the thread answers no
 * more: that its event loop turns, how much memory it holds, and, when it is asked to, the message it has in hand.
 *
 * Layout, in 32-bit words: [0] beats, [1] heap in KiB, [2] memory outside the heap (ArrayBuffers above all) in KiB,
 * [3] bytes of the message in hand, 0 for none, [4] the thread's id in the system, 0 where that is not told,
 * [5] set by the host when the actor must end; then that message as JSON.
 */
import type { Culprit } from '../poison.js'
import { ownThreadId } from './thread-time.js'

/** The words before the message. */
export const headBytes = 24
const inHandBytesMax = 4_072

export function createVitalSigns(): SharedArrayBuffer {
  return new SharedArrayBuffer(headBytes + inHandBytesMax)
}

const memoryPeriodMs = 400

/** The actors of a shared thread beat on one timer. */
const beating = new Set<Int32Array>()
let timer: NodeJS.Timeout | undefined
let threadId: number | undefined
let memory = { at: Number.NEGATIVE_INFINITY, heapUsed: 0, external: 0 }

function beatOne(cells: Int32Array): void {
  Atomics.add(cells, 0, 1)
  Atomics.store(cells, 1, Math.round(memory.heapUsed / 1024))
  Atomics.store(cells, 2, Math.round(memory.external / 1024))
}

/** One beat of every actor in this thread. */
export function beatNow(): void {
  const at = performance.now()
  if (at - memory.at >= memoryPeriodMs) memory = { at, ...process.memoryUsage() }
  for (const cells of beating) beatOne(cells)
}

/** Beats from now on, in the thread, until the function it returns is called. */
export function beat(signs: SharedArrayBuffer, periodMs: number): () => void {
  const cells = new Int32Array(signs)
  threadId ??= ownThreadId()
  Atomics.store(cells, 4, threadId)
  if (beating.size === 0) {
    beatNow()
    timer = setInterval(beatNow, periodMs)
  }
  beating.add(cells)
  beatOne(cells)
  return () => {
    if (beating.delete(cells) && beating.size === 0) clearInterval(timer)
  }
}

/** Reaches an actor that reads no messages because of an injected hang. */
export function requestEnd(signs: SharedArrayBuffer): void {
  Atomics.store(new Int32Array(signs), 5, 1)
}

export function isEndRequested(signs: SharedArrayBuffer): boolean {
  return Atomics.load(new Int32Array(signs), 5) === 1
}

export interface VitalSigns {
  readonly beats: number
  readonly heapBytes: number
  /** ArrayBuffers and whatever else the thread holds outside its heap; no heap limit bounds it. */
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

/** Shows the message whose handler is about to run, or that it is over. */
export function showInHand(signs: SharedArrayBuffer, message: Culprit | undefined): void {
  const cells = new Int32Array(signs)
  if (!message) return void Atomics.store(cells, 3, 0)
  const bytes = new TextEncoder().encode(JSON.stringify(message))
  if (bytes.length > inHandBytesMax) return void Atomics.store(cells, 3, 0)
  new Uint8Array(signs, headBytes).set(bytes)
  Atomics.store(cells, 3, bytes.length)
}

/** The message that a thread which is over had in hand. */
export function readInHand(signs: SharedArrayBuffer): Culprit | undefined {
  const length = Atomics.load(new Int32Array(signs), 3)
  if (length === 0) return undefined
  // A TextDecoder takes no shared memory.
  return JSON.parse(new TextDecoder().decode(new Uint8Array(signs, headBytes, length).slice())) as Culprit
}
