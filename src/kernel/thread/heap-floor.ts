/**
 * Threads that may fill a part of their heap before V8 collects it as a whole. Left to itself it does so each time that a small heap has
 * grown by some MiB: with a busy API server every second, which then stands still for 10 to 30 ms.
 */
import { setFlagsFromString } from 'node:v8'
import type { Worker } from 'node:worker_threads'

export const heapFloorFlag = (mebibytes: number): string => `--initial-old-space-size=${mebibytes}`

/** Threads that were opened with a floor and have not begun. */
let beginning = 0
const deferred: (() => void)[] = []

/** Runs `launch` once the flag is unset. A thread that starts meanwhile would get the floor too, and V8 would reject its cached code. */
export function whenNoHeapFloor(launch: () => void): void {
  if (beginning === 0) launch()
  else deferred.push(launch)
}

/**
 * Opens a thread whose old generation is not collected as a whole before it has so many MiB; 0: as V8 likes. V8 has only a flag of the process for
 * that, which it reads when it makes a heap: it is set until the thread has begun.
 */
export function withHeapFloor(mebibytes: number, open: () => Worker): Worker {
  if (mebibytes === 0) return open()
  setFlagsFromString(heapFloorFlag(mebibytes))
  beginning++
  const worker = open()
  const begun = (): void => {
    worker.off('online', begun).off('exit', begun)
    if (--beginning > 0) return
    setFlagsFromString(heapFloorFlag(0))
    for (const launch of deferred.splice(0)) whenNoHeapFloor(launch)
  }
  return worker.on('online', begun).on('exit', begun)
}
