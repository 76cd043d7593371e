/** Resolves a volumeMount's subPath. Running containers can change the volume meanwhile, so every step is checked on an open descriptor. */
import { constants } from 'node:fs'
import { chmod, type FileHandle, mkdir, open, realpath } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'

const isLinux = process.platform === 'linux'
/** Linux's O_PATH, which Node does not export. It also opens sockets and unreadable files. */
const pathOnly = isLinux ? 0o10000000 : constants.O_RDONLY | constants.O_NONBLOCK

/**
 * Calls `use` with a path that stays on the checked file for the duration of the call. Missing directories are created with the mode of
 * the volume's root. Rejects when the subPath leaves the volume, also through links.
 */
export async function withSubPath<T>(volume: string, subPath: string, use: (pinned: string) => Promise<T>): Promise<T> {
  const outside = new Error(`subPath "${subPath}" not within volume path`)
  const names = subPath.split('/').filter(Boolean)
  if (isAbsolute(subPath) || names.includes('..')) throw outside
  const root = await realpath(volume)
  const handles: FileHandle[] = [await open(root, pathOnly)]
  try {
    const { mode } = await (handles[0] as FileHandle).stat()
    let path = root
    for (const name of names) {
      path = join(path, name)
      const error = await mkdir(path).catch((failure: NodeJS.ErrnoException) => failure)
      if (error && error.code !== 'EEXIST') throw new Error(`failed to create subPath directory "${subPath}": ${error.code}`)
      const handle = await open(path, pathOnly).catch(() => Promise.reject(outside))
      handles.push(handle)
      if (isLinux) path = `/proc/${process.pid}/fd/${handle.fd}`
      if (!join(await realpath(path), '/').startsWith(join(root, '/'))) throw outside
      if (!error) await chmod(path, mode & 0o7777)
    }
    return await use(path)
  } finally {
    await Promise.all(handles.map((handle) => handle.close()))
  }
}

/** The host path of a subPath. See withSubPath(). */
export function resolveSubPath(volume: string, subPath: string): Promise<string> {
  return withSubPath(volume, subPath, (pinned) => realpath(pinned))
}
