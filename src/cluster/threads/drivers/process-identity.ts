/** Identifies a process. A pid alone does not: pids are reused, and each PID namespace and each boot has its own. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { describeProcess, needsPs } from '../../../base/machine/process-table.js'

function orEmpty(read: () => string): string {
  try {
    return read()
  } catch {
    return ''
  }
}

const readProc = (path: string): string => orEmpty(() => readFileSync(`/proc/${path}`, 'utf8'))

function statOf(pid: number): {
  readonly state?: string | undefined
  readonly threads?: string | undefined
  readonly start?: string | undefined
} {
  const stat = readProc(`${pid}/stat`)
  if (stat === '') return (needsPs() && describeProcess(pid)) || {}
  // The fields from the third on. The second is the command name, which may contain anything.
  const { 0: state, 17: threads, 19: start } = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return { state, threads, start }
}

/** When the process started, as digits: clock ticks since boot, or without /proc seconds since the epoch. It is '' where that is unknown. */
export const startOf = (pid: number): string => statOf(pid).start ?? ''

/** Whether a signal such as SIGSTOP has stopped the process. False where that is unknown. */
export const isSuspended = (pid: number): boolean => statOf(pid).state === 'T'

/** The boot and the PID namespace in which this process's pids are valid, as one word. It is '' where that is unknown. */
export const pidScope = (): string => readProc('sys/kernel/random/boot_id').trim() + orEmpty(() => readlinkSync('/proc/self/ns/pid'))

/** False only if the process has certainly ended. The pid must be from this scope. */
export function isAlive(pid: number, start: string): boolean {
  if (!(pid > 0)) return false
  try {
    process.kill(pid, 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false
  }
  const { state, threads = '1', start: started } = statOf(pid)
  // In a container without an init process, a killed orphan stays a zombie.
  if (state === 'Z' && threads === '1') return false
  return start === '' || started === undefined || started === start
}

/** Whether a process with this start time has this pid in a PID namespace below ours, as in a container of this host. */
export function isAliveInContainer(pid: number, start: string): boolean {
  if (start === '' || pidScope() === '') return false
  const innermostPid = (outer: number) => Number(/^NSpid:.*\s(\d+)$/m.exec(readProc(`${outer}/status`))?.[1])
  const visible = readdirSync('/proc').map(Number).filter(Number.isInteger)
  return visible.some((outer) => startOf(outer) === start && innermostPid(outer) === pid && isAlive(outer, start))
}
