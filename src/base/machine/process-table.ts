/** Processes as ps(1) reports them, for Unix systems without /proc, such as macOS. Each function finds nothing if ps fails. */
import { spawnSync } from 'node:child_process'

export const needsPs = (): boolean => process.platform !== 'linux' && process.platform !== 'win32'

function ps(...args: string[]): string[] {
  const env = { PATH: '/bin:/usr/bin', LC_ALL: 'C', TZ: 'UTC' }
  const { stdout } = spawnSync('ps', args, { env, encoding: 'utf8', timeout: 10_000, maxBuffer: 256 * 1024 * 1024 })
  return (stdout ?? '').split('\n').flatMap((line) => line.trim() || [])
}

/** `state` is a letter such as T or Z, and `start` is in seconds since the epoch. */
export function describeProcess(pid: number): { readonly state: string; readonly start: string } | undefined {
  const [, state = '', date] = /^(\S)\S*\s+(.+)$/.exec(ps('-o', 'state=', '-o', 'lstart=', '-p', String(pid))[0] ?? '') ?? []
  const startMs = Date.parse(`${date} UTC`)
  return date === undefined || Number.isNaN(startMs) ? undefined : { state, start: String(startMs / 1000) }
}

export function listParents(): { readonly pid: number; readonly parent: number }[] {
  return ps('-A', '-o', 'pid=', '-o', 'ppid=').map((line) => {
    const [pid = 0, parent = 0] = line.split(/\s+/).map(Number)
    return { pid, parent }
  })
}

/** The processes with an environment entry that starts with `prefix`. ps prints the entries after the arguments, so those match too. */
export function findByEnvironment(prefix: string): number[] {
  const lines = ps('axeww', '-o', 'pid=', '-o', 'command=').filter((line) => line.includes(` ${prefix}`))
  return lines.map((line) => Number.parseInt(line, 10)).filter((pid) => pid > 1)
}
