/**
 * The Disk port: one directory of append-only files. It offers only what a replica needs, so that the simulator can lose, tear and corrupt
 * exactly what a real disk can. drivers/disk.ts is the real implementation, sim/disk.ts the simulated one, and test/store/disk.test.ts
 * tests both.
 *
 * A file's bytes survive a power failure up to its last sync(). The effects of create(), rename() and remove() survive once they have
 * resolved. Bytes appended after the last sync may be intact, partial or zeroed.
 *
 * Errors are CodedErrors: 'FileNotFound', 'DiskFull' or 'DiskFailed'. After a failed append or sync, the state of the unsynced bytes is
 * unknown. Retrying is unsafe because the dirty pages may have been discarded, so the caller must restart.
 */

/** An open file. Calls must not overlap. */
export interface DiskFile {
  /** The bytes appended so far, synced or not. Excludes preallocated space. */
  readonly size: number
  append(chunks: readonly Uint8Array[]): Promise<void>
  /** append() and sync() in one call, for preallocated space. Absent where it would be no faster. */
  appendDurably?(chunks: readonly Uint8Array[]): Promise<void>
  /**
   * Preallocates the file to `size` bytes with zeros, so that syncing later appends need not also sync a new length. Readers may see those
   * zeros after the appended data, before or after a crash. Absent where it would not help.
   */
  reserve?(size: number): Promise<void>
  /** Makes all appended bytes durable. */
  sync(): Promise<void>
  /** Truncates the file to `size` bytes. Durable after sync(). */
  truncate(size: number): Promise<void>
  close(): Promise<void>
}

export interface Disk {
  /** Returns all file names, sorted. */
  list(): Promise<readonly string[]>
  /**
   * Reads up to `length` bytes at `offset`. By default, reads the whole file. `spent` is the result of an earlier read that is no longer
   * needed. Its memory may be reused, which is several times faster than filling new pages.
   */
  read(name: string, offset?: number, length?: number, spent?: Uint8Array): Promise<Uint8Array>
  /** Creates an empty file, replacing any of that name. */
  create(name: string): Promise<DiskFile>
  /** Opens an existing file for appending. */
  open(name: string): Promise<DiskFile>
  /** Atomically renames a synced file, replacing any file named `to`. */
  rename(from: string, to: string): Promise<void>
  /** Removes a file if it exists. */
  remove(name: string): Promise<void>
  /** Closes all open files. */
  close(): Promise<void>
}

/** Replaces a file atomically: writes a temporary file, syncs it and renames it. */
export async function replaceFile(disk: Disk, name: string, chunks: readonly Uint8Array[]): Promise<void> {
  const temporary = `${name}.tmp`
  const file = await disk.create(temporary)
  try {
    await file.append(chunks)
    await file.sync()
  } finally {
    await file.close()
  }
  await disk.rename(temporary, name)
}
