/**
 * Starts threads with a heap floor: a heap size below which V8 runs no full garbage collection. By default V8 runs one whenever a small
 * heap grows by a few MiB. In a busy API server, that is a pause of 10 to 30 ms every second.
 */
import { setFlagsFromString } from 'node:v8'
import type { Worker } from 'node:worker_threads'

export const heapFloorFlag = (mebibytes: number): string => `--initial-old-space-size=${mebibytes}`

/** The number of threads with a floor that are not online yet. */
let starting = 0
const deferred: (() => void)[] = []

/** Runs `launch` once the flag is unset. A thread that starts meanwhile would get the floor too, and V8 would reject its cached code. */
export function whenNoHeapFloor(launch: () => void): void {
  if (starting === 0) launch()
  else deferred.push(launch)
}

/**
 * Opens a thread with a heap floor, or with V8's default if `mebibytes` is 0. V8 offers only a process-wide flag, which it reads when it
 * creates a heap, so the flag stays set until the thread is online.
 */
export function withHeapFloor(mebibytes: number, open: () => Worker): Worker {
  if (mebibytes === 0) return open()
  setFlagsFromString(heapFloorFlag(mebibytes))
  starting++
  const worker = open()
  const onStarted = (): void => {
    worker.off('online', onStarted).off('exit', onStarted)
    if (--starting > 0) return
    setFlagsFromString(heapFloorFlag(0))
    for (const launch of deferred.splice(0)) whenNoHeapFloor(launch)
  }
  return worker.on('online', onStarted).on('exit', onStarted)
}
