/** Writes a file at a path that a user chose. A failure leaves the earlier file as it was. */

import { constants, type Stats } from 'node:fs'
import { access, type FileHandle, open, readlink, realpath, stat, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { type Content, writeAtomically } from './atomic-write.js'
import { syncFile } from './sync-directory.js'

export interface ReplaceOptions {
  /** The content is secret: a new file, or one that every user can access, gets mode 0600. */
  readonly isPrivate?: boolean
}

const errnoOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? ''
const unlessMissing = (error: unknown): undefined => {
  if (errnoOf(error) !== 'ENOENT') throw error
  return undefined
}

/**
 * The regular file that a path leads to, which need not exist yet. Undefined for anything else, such as a device, a pipe or an open
 * descriptor like /dev/stdout.
 */
export async function regularTargetOf(path: string): Promise<string | undefined> {
  // This also rejects a loop of links.
  if ((await stat(path).catch(unlessMissing))?.isFile() === false) return undefined
  for (let at = path; ;) {
    at = join(await realpath(dirname(at)), basename(at))
    if (/^\/(dev|proc\/.+)\/fd\//.test(at)) return undefined
    const link = await readlink(at).catch(() => undefined)
    if (link === undefined) return at
    at = resolve(dirname(at), link)
  }
}

/** Follows symbolic links, and keeps the file's owner and mode. Refuses a read-only file. */
export async function replaceFile(path: string, content: Content, { isPrivate = false }: ReplaceOptions = {}): Promise<void> {
  const target = await regularTargetOf(path)
  if (target === undefined) return writeFile(path, content, { flag: 'a' })
  const old = await stat(target).catch(unlessMissing)
  if (!old) return writeAtomically(target, content, { mode: isPrivate ? 0o600 : 0o666, flush: true })
  await access(target, constants.W_OK)
  const mode = isPrivate && old.mode & 0o007 ? 0o600 : old.mode & 0o7777
  const replace = () => writeAtomically(target, content, { mode: 0o600, flush: true, prepare: (file) => adopt(file, old, mode) })
  if (typeof content !== 'string') return replace()
  if (old.nlink > 1) return overwrite(target, content, mode)
  await replace().catch((error: unknown) => {
    // The directory is read-only, the file is another user's, or it is mounted into a container.
    if (!['EACCES', 'EPERM', 'EROFS', 'EBUSY'].includes(errnoOf(error))) throw error
    return overwrite(target, content, mode)
  })
}

async function adopt(file: FileHandle, { uid, gid }: Stats, mode: number): Promise<void> {
  const made = await file.stat()
  if (made.uid !== uid || made.gid !== gid) await file.chown(uid, gid)
  if ((made.mode & 0o7777) !== mode) await file.chmod(mode)
}

/** The file grows first, so that a full disk shows before any of its bytes change. */
async function overwrite(target: string, text: string, mode: number): Promise<void> {
  const bytes = Buffer.from(text)
  const file = await open(target, 'r+')
  const write = async (from: number, to: number): Promise<void> => {
    for (let at = from; at < to;) at += (await file.write(bytes, at, to - at, at)).bytesWritten
  }
  try {
    const old = await file.stat()
    if ((old.mode & 0o7777) !== mode) await file.chmod(mode)
    await write(old.size, bytes.length).catch(async (error: unknown) => {
      await file.truncate(old.size)
      throw error
    })
    await write(0, Math.min(old.size, bytes.length))
    await file.truncate(bytes.length)
    await syncFile(file)
  } finally {
    await file.close()
  }
}
