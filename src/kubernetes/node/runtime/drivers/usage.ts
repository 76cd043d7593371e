/** A container's CPU and memory use, summed over its processes from /proc. It is zero without /proc. */
import { readFileSync } from 'node:fs'
import { descendants } from './processes.js'

const pageBytes = 4096
/** One tick of USER_HZ, which is fixed at 100 on Linux. */
const tickNanoseconds = 10_000_000

export function containerUsage(init: number | undefined): { cpuNanoseconds: number; memoryBytes: number } {
  let cpuNanoseconds = 0
  let memoryBytes = 0
  for (const pid of init === undefined || process.platform !== 'linux' ? [] : [init, ...descendants(init)]) {
    try {
      const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ') ?? []
      // User and system time of the process and its reaped children.
      for (const ticks of fields.slice(11, 15)) cpuNanoseconds += Number(ticks) * tickNanoseconds
      // Approximate the working set as resident minus shared pages, so that shared pages are not counted for each process.
      const [, resident = '0', shared = '0'] = readFileSync(`/proc/${pid}/statm`, 'utf8').split(' ')
      memoryBytes += (Number(resident) - Number(shared)) * pageBytes
    } catch {}
  }
  return { cpuNanoseconds, memoryBytes }
}
