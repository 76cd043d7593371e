import { spawnSync } from 'node:child_process'
import { freemem } from 'node:os'

/** The bytes that programs can get without swapping. On macOS, freemem() leaves out the pages that the kernel can reclaim. */
export function availableMemory(): number {
  if (process.platform !== 'darwin') return freemem()
  const report = spawnSync('/usr/bin/vm_stat', { encoding: 'utf8', timeout: 10_000 }).stdout ?? ''
  return freemem() + reclaimableBytes(report)
}

/** From the output of vm_stat(1). Recent versions of libuv add the same pages in process.availableMemory(), but Node 20's does not. */
export function reclaimableBytes(report: string): number {
  const numberAfter = (label: string): number => Number(new RegExp(`${label}\\s+(\\d+)`).exec(report)?.[1] ?? 0)
  return numberAfter('page size of') * (numberAfter('Pages inactive:') + numberAfter('Pages purgeable:'))
}
