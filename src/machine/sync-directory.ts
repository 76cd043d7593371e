import { fdatasync, fsync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { promisify } from 'node:util'

/** Yarn's Plug'n'Play replaces FileHandle with a class whose sync() and datasync() throw. */
const hasYarnHandles = 'pnp' in process.versions

export const syncFile = (file: FileHandle): Promise<void> => (hasYarnHandles ? promisify(fsync)(file.fd) : file.sync())
export const syncData = (file: FileHandle): Promise<void> => (hasYarnHandles ? promisify(fdatasync)(file.fd) : file.datasync())

/** Makes the names in a directory durable. Does nothing on Windows, which refuses to flush a directory. */
export async function syncDirectory(directory: string): Promise<void> {
  if (process.platform === 'win32') return
  const handle = await open(directory, 'r')
  await syncFile(handle).finally(() => handle.close())
}
