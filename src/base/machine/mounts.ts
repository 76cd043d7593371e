/** The mounts of this process's mount namespace. */
import { readFileSync } from 'node:fs'

export interface HostMount {
  readonly path: string
  readonly type: string
  readonly flags: readonly string[]
}

/** Outermost first. Empty where there is no /proc. */
export function readMounts(): HostMount[] {
  const decode = (path: string) => path.replace(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)))
  let table: string
  try {
    table = readFileSync('/proc/self/mounts', 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  }
  return table
    .trim()
    .split('\n')
    .map((line) => line.split(' '))
    .map(([, path = '', type = '', flags = '']) => ({ path: decode(path), type, flags: flags.split(',') }))
    .sort((a, b) => a.path.length - b.path.length)
}
