/** The cores and memory that a hunt may use, within the limits of its container. */

import { readFileSync } from 'node:fs'
import { availableParallelism, cpus } from 'node:os'
import { availableMemory } from '../../kernel/drivers/available-memory.js'
import type { Machine } from '../ports.js'

function readNumbers(file: string): number[] {
  try {
    return readFileSync(`/sys/fs/cgroup/${file}`, 'latin1').split(' ').map(Number)
  } catch {
    return []
  }
}

function readTimes(): Readonly<Record<'wallMs' | 'idleMs' | 'ownMs', number>> {
  const { user, system } = process.cpuUsage()
  return { wallMs: performance.now(), idleMs: cpus().reduce((sum, { times }) => sum + times.idle, 0), ownMs: (user + system) / 1_000 }
}

export function readMachine(): Machine {
  // Node 20 does not count a CPU quota.
  const [quota = 0, period = 1] = ['cpu.max', 'cpu/cpu.cfs_quota_us', 'cpu/cpu.cfs_period_us'].flatMap(readNumbers)
  // process.availableMemory() counts a cgroup's page cache as used, so it is near zero after a build.
  const limit = process.constrainedMemory() || Number.POSITIVE_INFINITY
  const cores = Math.min(availableParallelism(), quota > 0 ? quota / period : Number.POSITIVE_INFINITY)
  let before = readTimes()
  return {
    cores,
    idleShare() {
      const [earlier, now] = [before, readTimes()]
      before = now
      const availableMs = cores * (now.wallMs - earlier.wallMs)
      // The machine can have idle cores that this process may not use.
      return Math.min(now.idleMs - earlier.idleMs, availableMs - (now.ownMs - earlier.ownMs)) / availableMs
    },
    freeBytes: Math.min(availableMemory(), limit - process.memoryUsage.rss()),
  }
}
