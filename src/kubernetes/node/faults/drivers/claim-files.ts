/**
 * Lists and opens the files of a claim while containers change it. Each name is opened relative to its directory's descriptor, and neither
 * a symbolic link nor a mount point is followed. Paths begin with a slash, and the claim's root is ''.
 */
import { constants, type FileHandle, open, opendir, readFile, readlink } from 'node:fs/promises'

/** Linux's O_PATH. Opening a device or a FIFO with it has no effect. */
const pathOnly = 0o10000000
const setIdBits = 0o6000
const entriesMax = 100_000
const depthMax = 64

const pinned = ({ fd }: FileHandle): string => `/proc/self/fd/${fd}`

/** A bind mount can have the same device number as its parent, but not the same id. */
async function mountIdOf({ fd }: FileHandle): Promise<string> {
  const id = /^mnt_id:\s*(\d+)/m.exec(await readFile(`/proc/self/fdinfo/${fd}`, 'latin1'))?.[1]
  if (id === undefined) throw new Error('the kernel does not report the mount of an open file')
  return id
}

function ignoreRemoved(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') throw error
}

export const openClaim = (directory: string): Promise<FileHandle> => open(directory, pathOnly)

/** Resolves with undefined if the path does not exist below `parent`. The entry itself can be a symbolic link. */
export async function withEntry<T>(parent: FileHandle, path: string, use: (entry: FileHandle) => Promise<T>): Promise<T | undefined> {
  const [name, ...rest] = path.split('/').filter(Boolean)
  if (name === undefined) return use(parent)
  if (name === '..') return undefined
  const entry = await open(`${pinned(parent)}/${name}`, pathOnly | constants.O_NOFOLLOW).catch(ignoreRemoved)
  try {
    return entry && (await mountIdOf(entry)) === (await mountIdOf(parent)) ? await withEntry(entry, rest.join('/'), use) : undefined
  } finally {
    await entry?.close()
  }
}

/** The regular files at or below `start`, whose own path is `startPath`. */
export async function listFiles(start: FileHandle, startPath: string): Promise<string[]> {
  const files: string[] = []
  let entries = 0
  const visit = async (directory: FileHandle, path: string, depth: number): Promise<void> => {
    if (depth > depthMax) throw new Error(`the claim has more than ${depthMax} levels of directories`)
    if (!(await directory.stat()).isDirectory()) return
    for await (const entry of (await opendir(pinned(directory)).catch(ignoreRemoved)) ?? []) {
      if (++entries > entriesMax) throw new Error(`the claim has more than ${entriesMax} files and directories`)
      if (entry.isFile()) files.push(`${path}/${entry.name}`)
      else if (entry.isDirectory()) await withEntry(directory, entry.name, (child) => visit(child, `${path}/${entry.name}`, depth + 1))
    }
  }
  if ((await start.stat()).isFile()) return [startPath]
  await visit(start, startPath, 0)
  return files
}

/** Opens a non-empty regular file for writing. Resolves with undefined for anything else, or if a write could matter outside the claim. */
export function openFile(root: FileHandle, path: string): Promise<FileHandle | undefined> {
  return withEntry(root, path, async (entry) => {
    const stats = await entry.stat()
    // A second hard link may be anywhere. A write by root would leave a changed program setuid.
    if (!stats.isFile() || stats.size === 0 || stats.nlink !== 1 || stats.mode & setIdBits) return undefined
    // The one link must be this one, which may have been removed since it was opened.
    if ((await readlink(pinned(entry))) !== `${await readlink(pinned(root))}${path}`) return undefined
    return open(pinned(entry), constants.O_RDWR | constants.O_NONBLOCK).catch(({ code }: NodeJS.ErrnoException) => {
      throw new Error(`cannot open ${JSON.stringify(path.slice(1))} for writing: ${code}`)
    })
  })
}
