/** The cores and memory that a hunt or a chaos search may use, within the limits of its container. */

import { readdirSync, readFileSync } from 'node:fs'
import { availableParallelism, cpus, loadavg } from 'node:os'
import { availableMemory } from '../../../base/machine/available-memory.js'
import type { Machine } from '../../../faults/verdicts/search/load.js'

function read(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}

const readNumbers = (file: string): number[] => read(`/sys/fs/cgroup/${file}`).split(' ').filter(Boolean).map(Number)

/** In cores. Node 20 does not count it in availableParallelism(). */
function readQuota(): number | undefined {
  const [quota = 0, period = 1] = ['cpu.max', 'cpu/cpu.cfs_quota_us', 'cpu/cpu.cfs_period_us'].flatMap(readNumbers)
  return quota > 0 ? quota / period : undefined
}

/** Of the cores on which this process may run. Linux counts in hundredths of a second, and a core that waits for a disk is not idle. */
function readIdleMs(): number {
  const ranges = /^Cpus_allowed_list:\s*(.+)/m.exec(read('/proc/self/status'))?.[1]?.split(',') ?? []
  const isAllowed = (core: number): boolean =>
    ranges.map((range) => range.split('-').map(Number)).some(([from = 0, to = from]) => core >= from && core <= to)
  const allowed = [...read('/proc/stat').matchAll(/^cpu(\d+)(?: \d+){3} (\d+)/gm)].filter(([, core]) => isAllowed(Number(core)))
  const idleMs = allowed.length > 0 ? allowed.map(([, , idle]) => 10 * Number(idle)) : cpus().map(({ times }) => times.idle)
  return idleMs.reduce((sum, ms) => sum + ms, 0)
}

/** Child processes and pods use up a quota too. */
function readOwnMs(hasQuota: boolean): number {
  const { user, system } = process.cpuUsage()
  const ofGroup = (): number =>
    Number(/usage_usec (\d+)/.exec(read('/sys/fs/cgroup/cpu.stat'))?.[1] ?? (readNumbers('cpuacct/cpuacct.usage')[0] ?? 0) / 1_000)
  return ((hasQuota && ofGroup()) || user + system) / 1_000
}

export function readMachine(): Machine {
  const quota = readQuota()
  const readTimes = () => ({ wallMs: performance.now(), idleMs: readIdleMs(), ownMs: readOwnMs(quota !== undefined) })
  // process.availableMemory() counts a cgroup's page cache as used, so it is near zero after a build.
  const limit = process.constrainedMemory() || Number.POSITIVE_INFINITY
  const cores = Math.min(availableParallelism(), quota ?? Number.POSITIVE_INFINITY)
  let before = readTimes()
  return {
    cores,
    idleShare() {
      const earlier = before
      const now = readTimes()
      before = now
      const availableMs = cores * (now.wallMs - earlier.wallMs)
      // The machine can have idle cores that this process may not use.
      return Math.min(now.idleMs - earlier.idleMs, availableMs - (now.ownMs - earlier.ownMs)) / availableMs
    },
    freeBytes: Math.min(availableMemory(), limit - process.memoryUsage.rss()),
  }
}

const sampleMs = 200
const saturatedIdleShare = 0.1
/** Without /proc, busy cores are assumed to have this queue, unless the load average shows a longer one. */
const unknownQueue = 4

function idsIn(dir: string): string[] {
  try {
    return readdirSync(dir).filter((name) => /^\d+$/.test(name))
  } catch {
    return []
  }
}

/** /proc/loadavg counts the whole host's threads, but not those that a quota has stopped. Those are still in the state R. */
function countRunnable(hasQuota: boolean): number {
  if (!hasQuota) return Number(/(\d+)\//.exec(read('/proc/loadavg'))?.[1])
  const stats = idsIn('/proc').flatMap((pid) => idsIn(`/proc/${pid}/task`).map((tid) => read(`/proc/${pid}/task/${tid}/stat`)))
  return stats.filter((stat) => stat.startsWith(') R', stat.lastIndexOf(')'))).length
}

/**
 * The function returns the threads per core that want to run, or 1 while cores are idle. The waits of our own thread would not show
 * what pods suffer, because the kernel prefers a thread that mostly sleeps.
 */
export function measureRunQueue(): () => number {
  const { cores, idleShare } = readMachine()
  const hasQuota = readQuota() !== undefined
  let sampledAt = performance.now()
  let perCore = 1
  function readQueue(): number {
    const runnable = countRunnable(hasQuota)
    // This thread is one of them.
    return runnable ? Math.max(1, (runnable - 1) / cores) : Math.max(unknownQueue, (loadavg()[0] ?? 0) / cores)
  }
  return () => {
    if (performance.now() - sampledAt < sampleMs) return perCore
    sampledAt = performance.now()
    perCore = idleShare() < saturatedIdleShare ? readQueue() : 1
    return perCore
  }
}
