import { closeSync, fdatasync, fsync, fsyncSync, openSync } from 'node:fs'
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

/** As syncDirectory(), for code that holds a lock and cannot wait. */
export function syncDirectorySync(directory: string): void {
  if (process.platform === 'win32') return
  const fd = openSync(directory, 'r')
  try {
    fsyncSync(fd)
  } finally {
    closeSync(fd)
  }
}
