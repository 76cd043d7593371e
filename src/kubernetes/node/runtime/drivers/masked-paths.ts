/** The parts of /proc and /sys that containers cannot read or write under procMount: Default (pkg/securitycontext/util.go). */
import { existsSync } from 'node:fs'
import { cpus } from 'node:os'
import type { ContainerSecurity } from '../runtime.js'

const maskedPaths = [
  ...'asound acpi interrupts kcore keys latency_stats timer_list timer_stats sched_debug scsi'.split(' ').map((name) => `/proc/${name}`),
  '/sys/firmware',
  '/sys/devices/virtual/powercap',
  ...cpus()
    .map((_, cpu) => `/sys/devices/system/cpu/cpu${cpu}/thermal_throttle`)
    .filter((path) => existsSync(path)),
]
const readonlyPaths = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger']

export function maskedPathsOf({ privileged, procMount }: ContainerSecurity): { maskedPaths?: string[]; readonlyPaths?: string[] } {
  return privileged || procMount === 'Unmasked' ? {} : { maskedPaths, readonlyPaths }
}
