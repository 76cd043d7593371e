/** Writes a temporary file and renames it, so that readers see the old content or the new, never a part. */
import { randomBytes } from 'node:crypto'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { renameWhenFree } from './file-in-use.js'
import { syncDirectory, syncFile } from './sync-directory.js'

export type Content = string | AsyncIterable<Uint8Array>

export interface AtomicWriteOptions {
  /** Default 0o666. The umask applies. */
  readonly mode?: number
  /** Whether the file must survive a power cut. Default false. */
  readonly flush?: boolean
  /** Runs on the temporary file while it is empty, for example to set its owner. */
  readonly prepare?: (file: FileHandle) => Promise<void>
}

/** Whether a killed writeAtomically() could have left a file of this name. */
export const isTemporaryFile = (name: string): boolean => /^\.troupe-[0-9a-f]{12}\.tmp$/.test(name)

/** Chunk by chunk, because under Yarn's Plug'n'Play writeFile() takes no iterable. */
async function writeContent(file: FileHandle, content: Content): Promise<void> {
  for await (const chunk of typeof content === 'string' ? [content] : content) await file.writeFile(chunk)
}

export async function writeAtomically(path: string, content: Content, { mode, flush, prepare }: AtomicWriteOptions = {}): Promise<void> {
  const temporary = join(dirname(path), `.troupe-${randomBytes(6).toString('hex')}.tmp`)
  const file = await open(temporary, 'wx', mode)
  try {
    await prepare?.(file)
    await writeContent(file, content)
    if (flush) await syncFile(file)
    await file.close()
    await renameWhenFree(temporary, path)
  } catch (error) {
    await file.close()
    await rm(temporary, { force: true }).catch(() => {})
    throw error
  }
  // Some file systems cannot flush a directory, and the file is already in place.
  if (flush) await syncDirectory(dirname(path)).catch(() => {})
}
