/** CPU time and memory of this process, which runs Troupe, and of a peer's processes. The latter needs Linux. */
import { readdirSync, readFileSync } from 'node:fs'

export interface Usage {
  readonly cpuMs: number
  readonly residentMiB: number
  readonly peakMiB: number
}

export function ownUsage(): Usage {
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage()
  return { cpuMs: (userCPUTime + systemCPUTime) / 1000, residentMiB: process.memoryUsage.rss() / 2 ** 20, peakMiB: maxRSS / 1024 }
}

export function usageOf(pids: readonly number[]): Usage {
  const sum = (files: string[], pattern: RegExp) =>
    files.reduce((all, file) => all + Number(pattern.exec(readFileSync(file, 'utf8'))[1]), 0)
  const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((thread) => `/proc/${pid}/task/${thread}/schedstat`))
  const statuses = pids.map((pid) => `/proc/${pid}/status`)
  return {
    cpuMs: sum(threads, /^(\d+)/) / 1e6,
    residentMiB: sum(statuses, /VmRSS:\s*(\d+)/) / 1024,
    peakMiB: sum(statuses, /VmHWM:\s*(\d+)/) / 1024,
  }
}
