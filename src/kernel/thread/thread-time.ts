/**
 * Reads a thread's scheduler statistics, to distinguish a hung thread from one that is starved of CPU. They exist only on Linux
 * (/proc/[tid]/schedstat and stat).
 */
import { readFileSync, readlinkSync } from 'node:fs'
import { availableParallelism, loadavg } from 'node:os'
import type { Timer } from '../../base/clock.js'

export interface ThreadTime {
  /** Total milliseconds spent running on a core. */
  readonly ranMs: number
  /** Total milliseconds spent waiting for a core, excluding a wait in progress. */
  readonly queuedMs: number
  /** Whether it is blocked on something other than a core, such as a lock, a disk or another thread. */
  readonly sleeps: boolean
}

/** Returns the calling thread's OS id, or 0 if it is unavailable. */
export function ownThreadId(): number {
  try {
    return Number(readlinkSync('/proc/thread-self').split('/').at(-1))
  } catch {
    return 0
  }
}

/** Returns undefined if the statistics are unavailable or the thread has exited. */
export function readThreadTime(id: number): ThreadTime | undefined {
  if (id === 0) return undefined
  try {
    const [ran = 0, queued = 0] = readFileSync(`/proc/${id}/schedstat`, 'latin1').split(' ').map(Number)
    const stat = readFileSync(`/proc/${id}/stat`, 'latin1')
    // The state field follows the thread's name, which may contain any character.
    return { ranMs: ran / 1e6, queuedMs: queued / 1e6, sleeps: stat.charAt(stat.lastIndexOf(')') + 2) !== 'R' }
  } catch {
    return undefined
  }
}

/** An interval during which a thread's event loop was blocked. */
export interface BlockedInterval {
  readonly ms: number
  readonly before: ThreadTime | undefined
  readonly after: ThreadTime | undefined
  /** Runnable threads per core, at least 1. */
  readonly load: number
  /** The observer's own timer was late, so only measured CPU time is charged to the thread. */
  readonly starved: boolean
}

/**
 * Returns how many milliseconds of an interval count as the thread's own time. Time on a core counts in full, and time waiting for a core
 * not at all. Other waiting is divided by the load, because the thread may be waiting for helpers that need a core, as in parallel garbage
 * collection. Without statistics, the whole interval is divided by the load.
 */
export function chargedMs({ ms, before, after, load, starved }: BlockedInterval): number {
  const known = before && after
  const ranMs = known ? after.ranMs - before.ranMs : 0
  const queuedMs = known ? after.queuedMs - before.queuedMs : 0
  const isDoubtful = known ? after.sleeps : true
  return Math.min(intervalMsMax, ranMs + (isDoubtful && !starved ? Math.max(0, ms - ranMs - queuedMs) / load : 0))
}

/** A paused virtual machine may book the whole pause as CPU time of the thread that was running. */
const intervalMsMax = 1_000
/** In a container the load average is that of the whole host, so it may stretch a deadline only this much. */
const loadMax = 4

/** Runnable threads per core, from 1 to loadMax. */
export function currentLoad(): number {
  return Math.min(loadMax, Math.max(1, (loadavg()[0] ?? 0) / availableParallelism()))
}

/**
 * Calls `run` once a thread has used `limitMs` of its own time, as chargedMs() counts it. `threadId` returns undefined until the thread is
 * launched, and that time does not count.
 */
export function afterThreadTime(limitMs: number, threadId: () => number | undefined, run: () => void): Timer {
  const periodMs = Math.min(intervalMsMax, limitMs / 4)
  let usedMs = 0
  let lastAt = performance.now()
  let before: ThreadTime | undefined
  const timer = setInterval(() => {
    const ms = performance.now() - lastAt
    lastAt += ms
    const id = threadId()
    if (id === undefined) return
    const after = readThreadTime(id)
    usedMs += chargedMs({ ms: Math.min(ms, 2 * periodMs), before, after, load: currentLoad(), starved: false })
    before = after
    if (usedMs < limitMs) return
    clearInterval(timer)
    run()
  }, periodMs)
  return { cancel: () => clearInterval(timer) }
}
