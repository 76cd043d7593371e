/** What /proc shows of a container's processes. A process can end at any time, so a failed read gives undefined. */
import { closeSync, lstatSync, openSync, readdirSync, readFileSync, readlinkSync, readSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { attempt, descendants } from '../../processes.js'

const symbolicLinksMax = 40

export const linkOf = (tid: number, name: string): string | undefined => attempt(() => readlinkSync(`/proc/${tid}/${name}`))

export function statusOf(tid: number, field: 'ShdPnd' | 'State' | 'Tgid' | 'TracerPid'): string | undefined {
  return attempt(() => new RegExp(`^${field}:\\s*(\\w+)`, 'm').exec(readFileSync(`/proc/${tid}/status`, 'latin1'))?.[1])
}

/** The result is shorter than `length` if the mapping ends first. */
export function readBytes(tid: number, file: 'mem' | 'exe', position: number | bigint, length: number): Buffer | undefined {
  return attempt(() => {
    const fd = openSync(`/proc/${tid}/${file}`, 'r')
    const buffer = Buffer.allocUnsafe(length)
    try {
      return buffer.subarray(0, readSync(fd, buffer, 0, length, position))
    } finally {
      closeSync(fd)
    }
  })
}

/** By the class in its program's ELF header. */
export function is32Bit(tid: number): boolean {
  return readBytes(tid, 'exe', 0, 5)?.[4] === 1
}

/** False for crun and runc until they have changed their root. */
export function isInContainer(tid: number): boolean {
  const own = statSync('/')
  const other = attempt(() => statSync(`/proc/${tid}/root`))
  return other !== undefined && (other.dev !== own.dev || other.ino !== own.ino)
}

/** The threads in the mount namespace of a container's first process, and those of their descendants. */
export function containerThreads(first: number): number[] {
  const namespace = linkOf(first, 'ns/mnt')
  if (namespace === undefined || !isInContainer(first)) return []
  const members = numbersIn('/proc').filter((pid) => linkOf(pid, 'ns/mnt') === namespace)
  const all = new Set<number>()
  for (const pid of members) if (!all.has(pid)) for (const each of [pid, ...descendants(pid)]) all.add(each)
  return [...all].flatMap((pid) => numbersIn(`/proc/${pid}/task`))
}

const numbersIn = (directory: string): number[] => (attempt(() => readdirSync(directory)) ?? []).map(Number).filter(Boolean)

/** Resolves the symbolic links of an absolute path within the thread's root. The path need not exist. */
export function resolvePath(tid: number, path: string, followsLast: boolean): string {
  const names = path.split('/').filter(Boolean)
  let resolved = '/'
  let links = 0
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const next = name === '..' ? dirname(resolved) : join(resolved, name)
    const follows = (followsLast || names.length > 0) && links < symbolicLinksMax
    const target = follows && kindOf(tid, next) === 'link' ? linkOf(tid, `root${next}`) : undefined
    if (target === undefined) resolved = next
    else {
      links++
      names.unshift(...target.split('/').filter(Boolean))
      if (target.startsWith('/')) resolved = '/'
    }
  }
  return resolved
}

/** Of a path whose directories are resolved. */
export function kindOf(tid: number, path: string): 'link' | 'directory' | 'file' | undefined {
  const stats = attempt(() => lstatSync(`/proc/${tid}/root${path}`, { throwIfNoEntry: false }))
  return stats && (stats.isSymbolicLink() ? 'link' : stats.isDirectory() ? 'directory' : 'file')
}
