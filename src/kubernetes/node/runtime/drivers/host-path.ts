/** Checks a hostPath against its type, and creates it if the type says so (core/v1 HostPathType). */
import type { Stats } from 'node:fs'
import { chmod, mkdir, stat, writeFile } from 'node:fs/promises'
import type { HostPathOptions } from '../runtime.js'

const kinds: Readonly<Record<string, readonly [name: string, test: (stats: Stats) => boolean]>> = {
  Directory: ['directory', (stats) => stats.isDirectory()],
  File: ['file', (stats) => stats.isFile()],
  Socket: ['socket file', (stats) => stats.isSocket()],
  CharDevice: ['character device', (stats) => stats.isCharacterDevice()],
  BlockDevice: ['block device', (stats) => stats.isBlockDevice()],
}

/** `location` is where `path` is on this machine. */
export async function prepareHostPath(path: string, { type, shared }: HostPathOptions, location = path): Promise<void> {
  const found = await stat(location).catch(() => undefined)
  if (!found && type === 'FileOrCreate') return writeFile(location, '', { mode: 0o644, flag: 'a' })
  // Without a type, container runtimes create a missing mount source as a directory.
  if (!found && (type === 'DirectoryOrCreate' || type === '')) {
    await mkdir(location, { recursive: true, mode: shared ? 0o750 : 0o755 })
    return shared ? chmod(location, 0o777) : undefined
  }
  const [name, test] = kinds[type.replace(/OrCreate$/, '')] ?? []
  if (test && !(found && test(found))) throw new Error(`hostPath type check failed: ${path} is not a ${name}`)
}
