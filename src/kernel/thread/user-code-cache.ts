/**
 * The code that running actors have compiled, in the user's cache folder. V8 runs a cache unchecked, so a file is used only if nobody
 * else could have written it. Nothing here throws: a cluster works without a cache.
 */
import { closeSync, fstatSync, lstatSync, mkdirSync, openSync, readdirSync, rmSync, type Stats, statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { dirname, isAbsolute, join } from 'node:path'
import { crc32 } from 'node:zlib'
import { cacheDirectory } from '../../base/machine/cache-directory.js'
import { type CodeCache, readCodeCache, writeCodeCache } from './code-cache.js'

/** For all installations and Node versions together. */
const folderBytesMax = 64 * 1024 * 1024
const stickyBit = 0o1000

/** Windows has no such owners and modes. There, the user's profile is private. */
const isOwn = ({ uid }: Stats): boolean => !process.geteuid || uid === process.geteuid()
const isPrivate = (stats: Stats): boolean => !process.geteuid || (isOwn(stats) && (stats.mode & 0o077) === 0)

export class UserCodeCache {
  readonly #fileName: string
  readonly #sourceCrc: number

  /** Each installation has its own files, because cached code contains the bundle's path. */
  constructor(bundle: string, name: string, sourceCrc: number) {
    this.#fileName = `${name}-${crc32(`${bundle} ${process.execPath}`).toString(16)}.code`
    this.#sourceCrc = sourceCrc
  }

  read(): CodeCache | undefined {
    let descriptor: number | undefined
    try {
      const folder = codeFolder()
      if (!isUsable(folder)) return undefined
      descriptor = openSync(join(folder, this.#fileName), 'r')
      return isPrivate(fstatSync(descriptor)) ? readCodeCache(descriptor, this.#sourceCrc) : undefined
    } catch {
      return undefined
    } finally {
      if (descriptor !== undefined) closeSync(descriptor)
    }
  }

  /** `create` is called only if the file can be written. */
  write(create: () => CodeCache): void {
    try {
      const folder = codeFolder()
      if (isAbsolute(folder) && canOwn(folder)) mkdirSync(folder, { recursive: true, mode: 0o700 })
      if (!isUsable(folder)) return
      writeCodeCache(join(folder, this.#fileName), this.#sourceCrc, create, 0o600)
      removeOldest(folder)
    } catch {
      // The user has no home directory, or it is read-only or full.
    }
  }
}

const isUsable = (folder: string): boolean => isAbsolute(folder) && isPrivate(statSync(folder))

/**
 * Under sudo and in the container jobs of GitHub Actions, root's HOME is another user's, who could not use or remove a folder of root's.
 * Root then uses the home directory of its own account.
 */
function codeFolder(): string {
  const folder = cacheDirectory('code')
  return process.geteuid?.() === 0 && !canOwn(folder) ? join(userInfo().homedir, '.cache', 'troupe', 'code') : folder
}

/** Whether the nearest part of the path that exists is this user's, or is shared like /tmp. */
function canOwn(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false })
  if (stats) return isOwn(stats) || (stats.mode & stickyBit) !== 0
  return dirname(path) !== path && canOwn(dirname(path))
}

/** The temporary files of killed threads count too. */
function removeOldest(folder: string): void {
  const files = readdirSync(folder).flatMap((name) => {
    const stats = /\.code(\.[\d-]+\.tmp)?$/.test(name) && lstatSync(join(folder, name), { throwIfNoEntry: false })
    return stats ? [{ name, stats }] : []
  })
  let bytes = 0
  for (const { name, stats } of files.sort((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)) {
    bytes += stats.size
    if (bytes > folderBytesMax) rmSync(join(folder, name), { force: true })
  }
}
