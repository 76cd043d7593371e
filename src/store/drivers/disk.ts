/**
 * Implements the Disk port on a real directory. Calls that wait for the device are asynchronous, because a blocked thread looks hung to
 * the watchdog. fdatasync makes data durable, and an fsync of the directory makes names durable.
 */
import { constants, writevSync } from 'node:fs'
import { type FileHandle, mkdir, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { renameWhenFree, retryWhileInUse } from '../../base/machine/file-in-use.js'
import { syncData, syncDirectory } from '../../base/machine/sync-directory.js'
import type { Disk, DiskFile } from '../disk.js'

/** Opens a directory as a Disk, creating it with mode 0700 if needed. Without `syncs`, data and names are left to the page cache. */
export async function openDisk(directory: string, { syncs = true } = {}): Promise<Disk> {
  await coded(`open the directory "${directory}"`, () => mkdir(directory, { recursive: true, mode: 0o700 }))
  const handles = new Set<FileHandle>()
  const path = (name: string): string => join(directory, name)

  const track = async (name: string, flags: number): Promise<DiskFile> => {
    const handle = await open(path(name), flags, 0o600)
    handles.add(handle)
    const { size } = await handle.stat()
    const durable = async (): Promise<FileHandle> => {
      const other = await open(path(name), constants.O_WRONLY | constants.O_DSYNC)
      handles.add(other)
      return other
    }
    return createFile(name, { handle, durable, closed: (one) => handles.delete(one) }, size, syncs)
  }

  return {
    list: () => coded('list the files', async () => (await readdir(directory)).sort()),
    read: (name, offset = 0, length, spent) => coded(`read "${name}"`, () => readPart(path(name), offset, length, spent)),
    create: (name) =>
      coded(`create "${name}"`, async () => {
        const file = await track(name, constants.O_RDWR | constants.O_CREAT | constants.O_TRUNC)
        if (syncs) await syncDirectory(directory)
        return file
      }),
    open: (name) => coded(`open "${name}"`, () => track(name, constants.O_RDWR)),
    rename: (from, to) =>
      coded(`rename "${from}"`, async () => {
        await renameWhenFree(path(from), path(to))
        if (syncs) await syncDirectory(directory)
      }),
    remove: (name) =>
      coded(`remove "${name}"`, async () => {
        await retryWhileInUse(() => rm(path(name), { force: true }))
        if (syncs) await syncDirectory(directory)
      }),
    close: async () => {
      const open = [...handles]
      handles.clear()
      await Promise.all(open.map((handle) => handle.close().catch(() => {})))
    },
  }
}

interface Handles {
  readonly handle: FileHandle
  /** Opens a second handle with O_DSYNC, on which one call does the work of a write and a sync. */
  durable(): Promise<FileHandle>
  closed(handle: FileHandle): void
}

/** Copying this much into the page cache takes less time than a round trip to libuv's thread pool. */
const inlineBytesMax = 64 * 1024

function createFile(name: string, { handle, durable, closed }: Handles, initialSize: number, syncs: boolean): DiskFile {
  let size = initialSize
  /** The file's length on disk, including preallocated space. */
  let end = initialSize
  let syncing: FileHandle | undefined

  async function append(to: FileHandle, chunks: readonly Uint8Array[]): Promise<void> {
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0)
    await writeAll(to, chunks, size, !syncs && bytes <= inlineBytesMax)
    size += bytes
    end = Math.max(end, size)
  }

  const file: DiskFile = {
    get size() {
      return size
    },
    append: (chunks) => coded(`append to "${name}"`, () => append(handle, chunks)),
    // On other systems, O_DSYNC guarantees less than a sync.
    ...(process.platform === 'linux' && {
      appendDurably: (chunks: readonly Uint8Array[]) =>
        coded(`append to "${name}"`, async () => {
          syncing ??= await durable()
          await append(syncing, chunks)
        }),
    }),
    reserve: (to) =>
      coded(`preallocate space in "${name}"`, async () => {
        if (to <= end) return
        await writeAll(handle, zeros(to - end), end)
        // Sync the zeros now, or each later write into them would have to.
        await syncData(handle)
        end = to
      }),
    sync: () => coded(`sync "${name}"`, () => syncData(handle)),
    truncate: (to) =>
      coded(`truncate "${name}"`, async () => {
        await handle.truncate(to)
        size = to
        end = to
      }),
    close: () =>
      coded(`close "${name}"`, async () => {
        for (const one of syncing ? [handle, syncing] : [handle]) {
          closed(one)
          await one.close()
        }
      }),
  }
  const skip = async (): Promise<void> => {}
  return syncs ? file : Object.assign(file, { appendDurably: file.append, reserve: skip, sync: skip })
}

const zeroBytes = new Uint8Array(64 * 1024)

function zeros(bytes: number): Uint8Array[] {
  const rest = bytes % zeroBytes.length
  return [...Array.from({ length: (bytes - rest) / zeroBytes.length }, () => zeroBytes), zeroBytes.subarray(0, rest)]
}

/** Usually a single writev. A short write is continued. */
async function writeAll(handle: FileHandle, chunks: readonly Uint8Array[], begin: number, isInline = false): Promise<void> {
  let position = begin
  let rest = chunks.filter((chunk) => chunk.length > 0)
  while (rest.length > 0) {
    const batch = rest.slice(0, writevMax)
    let bytesWritten = isInline ? writevSync(handle.fd, batch, position) : (await handle.writev(batch, position)).bytesWritten
    position += bytesWritten
    let done = 0
    while (done < rest.length && bytesWritten >= (rest[done] as Uint8Array).length) bytesWritten -= (rest[done++] as Uint8Array).length
    const [part, ...after] = rest.slice(done)
    rest = part ? [part.subarray(bytesWritten), ...after] : []
  }
}

/** IOV_MAX on Linux. */
const writevMax = 1024

async function readPart(path: string, offset: number, length: number | undefined, spent: Uint8Array | undefined): Promise<Uint8Array> {
  const handle = await open(path, 'r')
  try {
    const wanted = Math.max(0, Math.min(length ?? Number.POSITIVE_INFINITY, (await handle.stat()).size - offset))
    const bytes = spent && spent.buffer.byteLength >= wanted ? new Uint8Array(spent.buffer) : new Uint8Array(wanted)
    let at = 0
    while (at < wanted) {
      const { bytesRead } = await handle.read(bytes, at, wanted - at, offset + at)
      if (bytesRead === 0) break
      at += bytesRead
    }
    return bytes.subarray(0, at)
  } finally {
    await handle.close()
  }
}

async function coded<T>(what: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run()
  } catch (error) {
    const { code } = error as { code?: string }
    const name = code === 'ENOENT' ? 'FileNotFound' : code === 'ENOSPC' || code === 'EDQUOT' ? 'DiskFull' : 'DiskFailed'
    throw new CodedError(name, `Cannot ${what}: ${messageOf(error)}`, { cause: error })
  }
}
