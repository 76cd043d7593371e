/** Changes the mounts of this process's mount namespace. */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, realpathSync, statSync, writeFileSync } from 'node:fs'
import { rm, rmdir } from 'node:fs/promises'
import { release } from 'node:os'
import { dirname, join } from 'node:path'
import { readMounts } from '../../../../base/machine/mounts.js'
import type { MemoryOptions } from '../runtime.js'

/** Reports whether an absolute path is the directory itself or lies below it. */
export const isWithin = (path: string, directory: string): boolean => join(path, '/').startsWith(join(directory, '/'))

/** Whether the kernel can make the mounts below a bind mount read-only too. */
export const hasRecursiveReadOnly = release().localeCompare('5.12', 'en', { numeric: true }) >= 0

/** Runs a system program. Rejects with its error output. */
export function runTool(program: string, ...args: string[]): Promise<void> {
  return new Promise((resolve, reject) => {
    execFile(program, args, (error, _, stderr) => (error ? reject(new Error(stderr.trim() || error.message)) : resolve()))
  })
}

/** Does not recognize a bind mount within one file system. */
const isMountPoint = (directory: string): boolean => statSync(directory).dev !== statSync(dirname(directory)).dev

/** Implements Runtime.mountMemory. fsGroup is applied later. */
export async function mountMemory(directory: string, { sizeBytes }: MemoryOptions): Promise<boolean> {
  if (!isMountPoint(directory))
    await runTool('mount', '-n', '-t', 'tmpfs', '-o', `mode=1777,size=${sizeBytes || '50%'}`, 'tmpfs', directory)
  return true
}

/** Moves a mount to a new directory. Resolves with false if there is no mount to move. */
export async function moveMount(from: string, to: string): Promise<boolean> {
  // If only `to` is mounted, an earlier call was interrupted after the unmount, and this one finishes it.
  if (!existsSync(from) || ![from, to].some((path) => existsSync(path) && isMountPoint(path))) return false
  mkdirSync(to, { recursive: true, mode: 0o750 })
  // Bind and unmount, because `mount --move` fails below a shared mount.
  if (!isMountPoint(to)) await runTool('mount', '-n', '--bind', from, to)
  if (isMountPoint(from)) await runTool('umount', '-nl', from)
  await rmdir(from).catch((error: NodeJS.ErrnoException) => error.code === 'ENOTEMPTY' || Promise.reject(error))
  return true
}

/** Binds a file from withSubPath() at a new path, where no container can replace it with a link. */
export async function bindPinned(source: string, target: string): Promise<string> {
  if (statSync(source).isDirectory()) mkdirSync(target)
  else writeFileSync(target, '')
  await runTool('mount', '-n', '--no-canonicalize', '--bind', source, target)
  return target
}

/** Detaches every mount below a directory. Rejects if one remains. */
export async function unmountBelow(directory: string): Promise<void> {
  if (!existsSync(directory)) return
  const prefix = `${realpathSync(directory)}/`
  const find = () => readMounts().flatMap(({ path }) => (path.startsWith(prefix) ? [path] : []))
  // The kernel's list can skip entries while mounts change, and another call may be unmounting too.
  for (let round = 0, found = find(); found.length > 0; round++, found = find())
    await runTool('umount', '-ncl', ...found.reverse()).catch((error) => round < 2 || Promise.reject(error))
}

/** Removes a directory, but not the files of what is mounted in it. */
export async function removeWithMounts(directory: string): Promise<void> {
  await unmountBelow(directory)
  await rm(directory, { recursive: true, force: true })
}
