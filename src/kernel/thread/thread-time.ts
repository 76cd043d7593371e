/**
 * What the system says of a thread's time, so that one that stands still is told apart from one that is not given a core. Only Linux
 * tells (/proc/[tid]/schedstat and stat); elsewhere there is nothing to read.
 */
import { readFileSync, readlinkSync } from 'node:fs'
import { availableParallelism, loadavg } from 'node:os'
import type { Timer } from '../../base/clock.js'

export interface ThreadTime {
  /** Milliseconds on a core since it began. */
  readonly ranMs: number
  /** Milliseconds for which it could run and had no core; not yet those for which it waits now. */
  readonly queuedMs: number
  /** It waits for something else than a core: a lock, a disk, other threads. */
  readonly sleeps: boolean
}

/** The calling thread's id in the system; 0 where that is not told. */
export function ownThreadId(): number {
  try {
    return Number(readlinkSync('/proc/thread-self').split('/').at(-1))
  } catch {
    return 0
  }
}

/** Undefined where the system does not tell, and of a thread that is over. */
export function readThreadTime(id: number): ThreadTime | undefined {
  if (id === 0) return undefined
  try {
    const [ran = 0, queued = 0] = readFileSync(`/proc/${id}/schedstat`, 'latin1').split(' ').map(Number)
    const stat = readFileSync(`/proc/${id}/stat`, 'latin1')
    // The state follows the name, which may have any character in it.
    return { ranMs: ran / 1e6, queuedMs: queued / 1e6, sleeps: stat.charAt(stat.lastIndexOf(')') + 2) !== 'R' }
  } catch {
    return undefined
  }
}

/** What is known of one stretch of time in which a thread's event loop did not turn. */
export interface Stretch {
  readonly ms: number
  readonly before: ThreadTime | undefined
  readonly after: ThreadTime | undefined
  /** How many threads want each core, at least 1. */
  readonly load: number
  /** Whoever looks was late himself: nothing but what the system says can be blamed on the thread. */
  readonly starved: boolean
}

/**
 * For how much of it the thread can be blamed, in milliseconds: the time it had a core counts in full, the time it waited for one not at all. What
 * it waits for else may itself wait for a core (memory is collected by several threads), so that time counts by the load, as all does
 * where the system does not tell.
 */
export function blamedMs({ ms, before, after, load, starved }: Stretch): number {
  const known = before && after
  const ranMs = known ? after.ranMs - before.ranMs : 0
  const queuedMs = known ? after.queuedMs - before.queuedMs : 0
  const isDoubtful = known ? after.sleeps : true
  return Math.min(stretchMsMax, ranMs + (isDoubtful && !starved ? Math.max(0, ms - ranMs - queuedMs) / load : 0))
}

/** A paused virtual machine may book the whole pause as CPU time of the thread that was running. */
const stretchMsMax = 1_000
/** In a container the load average is that of the whole host, so it may stretch a deadline only this much. */
const loadMax = 4

/** Runnable threads per core, from 1 to loadMax. */
export function currentLoad(): number {
  return Math.min(loadMax, Math.max(1, (loadavg()[0] ?? 0) / availableParallelism()))
}

/**
 * Calls `run` once a thread has had `limitMs` of its own time, as blamedMs() counts it. `threadId` returns undefined while the
 * thread has not been launched; that time does not count.
 */
export function afterThreadTime(limitMs: number, threadId: () => number | undefined, run: () => void): Timer {
  const periodMs = Math.min(stretchMsMax, limitMs / 4)
  let usedMs = 0
  let lastAt = performance.now()
  let before: ThreadTime | undefined
  const timer = setInterval(() => {
    const ms = performance.now() - lastAt
    lastAt += ms
    const id = threadId()
    if (id === undefined) return
    const after = readThreadTime(id)
    usedMs += blamedMs({ ms: Math.min(ms, 2 * periodMs), before, after, load: currentLoad(), starved: false })
    before = after
    if (usedMs < limitMs) return
    clearInterval(timer)
    run()
  }, periodMs)
  return { cancel: () => clearInterval(timer) }
}
