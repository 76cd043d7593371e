/** The cores and memory that a hunt may use, within the limits of its container. */
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { availableMemory } from '../../kernel/drivers/available-memory.js'
import type { Machine } from '../ports.js'

function readNumbers(file: string): number[] {
  try {
    return readFileSync(`/sys/fs/cgroup/${file}`, 'latin1').split(' ').map(Number)
  } catch {
    return []
  }
}

export function readMachine(): Machine {
  // Node 20 does not count a CPU quota.
  const [quota = 0, period = 1] = ['cpu.max', 'cpu/cpu.cfs_quota_us', 'cpu/cpu.cfs_period_us'].flatMap(readNumbers)
  // process.availableMemory() counts a cgroup's page cache as used, so it is near zero after a build.
  const limit = process.constrainedMemory() || Number.POSITIVE_INFINITY
  return {
    cores: Math.min(availableParallelism(), quota > 0 ? quota / period : Number.POSITIVE_INFINITY),
    freeBytes: Math.min(availableMemory(), limit - process.memoryUsage.rss()),
  }
}
