/** Snapshot files of a running cluster: written aside and renamed, so that a file under its name is whole; the oldest are removed. */
import { mkdir, open, readdir, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { syncDirectory } from '../../kernel/drivers/sync-directory.js'

/** Writes a file, 0600; returns its bytes. Throws code 'FileUnusable'. What the chunks throw is thrown. */
export async function writeSnapshot(path: string, chunks: AsyncIterable<Uint8Array>): Promise<number> {
  const aside = `${path}.tmp`
  const usable = <T>(work: Promise<T>): Promise<T> =>
    work.catch((error: unknown) => {
      throw new CodedError('FileUnusable', `Cannot write "${path}": ${messageOf(error)}`, { cause: error })
    })
  const file = await usable(open(aside, 'w', 0o600))
  let bytes = 0
  try {
    for await (const chunk of chunks) {
      // Unlike write(), it fails if the disk takes only a part.
      await usable(file.appendFile(chunk))
      bytes += chunk.length
    }
    await usable(file.sync())
  } catch (error) {
    await file.close()
    await rm(aside, { force: true })
    throw error
  }
  await usable(file.close())
  await usable(rename(aside, path))
  await usable(syncDirectory(dirname(path)))
  return bytes
}

const pattern = /^troupe-.*\.snapshot$/

/** Writes the next snapshot into a directory, named for the time, and removes all but the newest `keep`. Returns its path. */
export async function writeNextSnapshot(
  { directory, keep }: { readonly directory: string; readonly keep: number },
  nowMs: number,
  chunks: AsyncIterable<Uint8Array>,
): Promise<string> {
  try {
    await mkdir(directory, { recursive: true, mode: 0o700 })
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot use the directory "${directory}": ${messageOf(error)}`, { cause: error })
  }
  const path = join(directory, `troupe-${new Date(nowMs).toISOString().replaceAll(':', '')}.snapshot`)
  await writeSnapshot(path, chunks)
  const names = (await readdir(directory)).filter((name) => pattern.test(name)).sort()
  for (const name of names.slice(0, Math.max(0, names.length - keep))) await rm(join(directory, name), { force: true })
  return path
}
