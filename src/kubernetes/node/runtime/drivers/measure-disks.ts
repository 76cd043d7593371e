/** The size of file systems and the names of their devices. */
import { readlink, realpath, stat, statfs } from 'node:fs/promises'
import { basename } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FileSystemUsage } from '../measurements.js'
import { readText } from './kernel-files.js'
import { isWithin } from './mount-points.js'

const timeoutMs = 5_000
/** A call on a network file system can hang, and with it a thread of Node's pool. So a path gets one call at a time. */
const pending = new Map<string, Promise<FileSystemUsage | null>>()

/** `number` is MAJOR:MINOR. */
export const deviceName = (number: string): Promise<string | undefined> =>
  readlink(`/sys/dev/block/${number}`).then(
    (target) => `/dev/${basename(target)}`,
    () => undefined,
  )

/** The device that holds a path. File systems without a device number of their own, such as btrfs, give their mount source. */
export async function deviceOf(path: string): Promise<string> {
  const { dev } = await stat(path, { bigint: true })
  const named = await deviceName(`${(dev >> 8n) & 0xfffn}:${(dev & 0xffn) | ((dev >> 12n) & 0xfff00n)}`)
  if (named) return named
  const real = await realpath(path)
  const mounts = (await readText('/proc/self/mounts')).split('\n').map((line) => line.split(' '))
  const holding = mounts.filter(([, at]) => at && isWithin(real, at)).sort(([, a = ''], [, b = '']) => a.length - b.length)
  return holding.at(-1)?.[0] ?? ''
}

async function usageOf(path: string): Promise<FileSystemUsage | null> {
  if (!(await stat(path)).isDirectory()) return null
  const { bsize, blocks, bfree, bavail, files, ffree } = await statfs(path)
  return {
    device: await deviceOf(path),
    capacityBytes: blocks * bsize,
    availableBytes: bavail * bsize,
    usedBytes: (blocks - bfree) * bsize,
    inodes: files,
    inodesFree: ffree,
    inodesUsed: files - ffree,
  }
}

/** Implements Runtime.fileSystems. */
export function measureFileSystems(directories: readonly string[]): Promise<(FileSystemUsage | null)[]> {
  const timeout = sleep(timeoutMs, null, { ref: false })
  const measure = (path: string) => {
    const call =
      pending.get(path) ??
      usageOf(path)
        .catch(() => null)
        .finally(() => pending.delete(path))
    pending.set(path, call)
    return Promise.race([call, timeout])
  }
  return Promise.all(directories.map(measure))
}
