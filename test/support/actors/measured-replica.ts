/**
 * A store replica that measures its own thread. It responds to any message on the `measured-replica` broadcast channel with the statistics
 * collected since the previous message.
 */
import { openSync, readSync } from 'node:fs'
import { PerformanceObserver } from 'node:perf_hooks'
import { BroadcastChannel } from 'node:worker_threads'
import { createMutualTlsServer } from '../../../src/base/pki/drivers/client-certificates.js'
import { runActor } from '../../../src/kernel/thread/entry.js'
import { ownThreadId } from '../../../src/kernel/thread/thread-time.js'
import { storeActor } from '../../../src/store/actor.js'
import { openDisk } from '../../../src/store/drivers/disk.js'
import { serveEtcd } from '../../../src/store/etcd/drivers/server.js'

/** Times are in milliseconds. */
export interface Vitals {
  /** The longest event loop stall. */
  readonly stood: number
  /** The most CPU time that the thread used during one stall. */
  readonly ran: number
  /** The number of stalls that used more than 10, 20 and 50 ms of CPU time. */
  readonly over: readonly number[]
  /** The count and longest duration of garbage collections, by kind. */
  readonly collections: Readonly<Record<string, readonly [count: number, longest: number]>>
  readonly heapUsed: number
}

const periodMs = 2
const bounds = [10, 20, 50]
const kinds: Readonly<Record<number, string>> = { 1: 'young', 4: 'whole', 8: 'step', 16: 'weak' }
const schedule = openSync(`/proc/${ownThreadId()}/schedstat`, 'r')
const scheduled = Buffer.alloc(100)

/**
 * Returns the thread's total CPU time in milliseconds. Reuses one buffer, because new buffers would cause garbage collections unrelated to
 * the store.
 */
const readRanMs = (): number =>
  Number(scheduled.toString('latin1', 0, readSync(schedule, scheduled, 0, scheduled.length, 0)).split(' ')[0]) / 1e6

class Watch {
  stood = 0
  ran = 0
  readonly over = bounds.map(() => 0)
  readonly collections: Record<string, [number, number]> = {}
}

let watch = new Watch()
let turnedAt = performance.now()
let ranAt = 0
setInterval(() => {
  const now = performance.now()
  const running = readRanMs()
  const stood = now - turnedAt - periodMs
  const ran = Math.min(stood, running - ranAt)
  watch.stood = Math.max(watch.stood, stood)
  watch.ran = Math.max(watch.ran, ran)
  for (const [i, bound] of bounds.entries()) if (ran > bound) (watch.over[i] as number)++
  turnedAt = now
  ranAt = running
}, periodMs)

new PerformanceObserver((list) => {
  for (const { duration, detail } of list.getEntries() as unknown as { duration: number; detail: { kind: number } }[]) {
    const [count, longest] = watch.collections[kinds[detail.kind] ?? 'other'] ?? [0, 0]
    watch.collections[kinds[detail.kind] ?? 'other'] = [count + 1, Math.round(Math.max(longest, duration))]
  }
}).observe({ entryTypes: ['gc'] })

const channel = new BroadcastChannel('measured-replica')
channel.onmessage = () => {
  channel.postMessage({ ...watch, heapUsed: process.memoryUsage().heapUsed } satisfies Vitals)
  watch = new Watch()
}

void runActor(storeActor, { openDisk, serveEtcd: (...args) => serveEtcd(...args, createMutualTlsServer) })
