/** Identifies a process by pid and start time, because pids are reused. */
import { readFileSync } from 'node:fs'

/** The fields of /proc/PID/stat from the third on. The second is the command name, which may contain anything. */
function statOf(pid: number): string[] {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  } catch {
    return []
  }
}

/** Clock ticks between boot and the start of the process, or '' where that is unknown. */
export const startOf = (pid: number): string => statOf(pid)[19] ?? ''

/** False only if the process has certainly ended. */
export function isAlive(pid: number, start: string): boolean {
  try {
    process.kill(pid, 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false
  }
  const { 0: state, 17: threads, 19: started } = statOf(pid)
  // In a container without an init process, a killed orphan stays a zombie.
  if (state === 'Z' && threads === '1') return false
  return start === '' || started === undefined || started === start
}
