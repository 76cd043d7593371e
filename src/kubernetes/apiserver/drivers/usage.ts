/** Reads this process's resource usage. Values that come from /proc are 0 on systems other than Linux. */
import { readdirSync, readFileSync } from 'node:fs'
import type { ProcessUsage } from '../metrics/gauges.js'

const startedAt = performance.timeOrigin / 1000

export function processUsage(): ProcessUsage {
  const { user, system } = process.cpuUsage()
  return {
    cpuSeconds: (user + system) / 1e6,
    residentBytes: process.memoryUsage.rss(),
    startedAt,
    virtualBytes: ofLinux(() => numberIn('/proc/self/status', /^VmSize:\s+(\d+) kB$/m) * 1024),
    openFiles: ofLinux(() => readdirSync('/proc/self/fd').length),
    openFilesMax: ofLinux(() => numberIn('/proc/self/limits', /^Max open files\s+(\d+)/m)),
  }
}

function numberIn(file: string, pattern: RegExp): number {
  return Number(pattern.exec(readFileSync(file, 'utf8'))?.[1] ?? 0)
}

function ofLinux(read: () => number): number {
  try {
    return read()
  } catch {
    return 0
  }
}
