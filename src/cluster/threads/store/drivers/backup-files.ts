/** Writes snapshot files. A file gets its name only when it is complete. */
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { makeDirectory } from '../../../../base/machine/make-directory.js'
import { replaceFile } from '../../../../base/machine/replace-file.js'

/** Writes the file with mode 0600 and returns its size. Throws code 'FileUnusable', or the error of `chunks`. */
export async function writeSnapshot(path: string, chunks: AsyncIterable<Uint8Array>): Promise<number> {
  let bytes = 0
  let isReading = false
  async function* counted(): AsyncIterable<Uint8Array> {
    isReading = true
    for await (const chunk of chunks) {
      isReading = false
      bytes += chunk.length
      yield chunk
      isReading = true
    }
    isReading = false
  }
  await replaceFile(path, counted(), { isPrivate: true }).catch((error: unknown) => {
    throw isReading ? error : new CodedError('FileUnusable', `Cannot write "${path}": ${messageOf(error)}`, { cause: error })
  })
  return bytes
}

const scheduledName = /^troupe-\d{4,}-\d\d-\d\dT\d{6}\.\d{3}Z(?:-(.+))?\.snapshot$/

/**
 * Writes the next snapshot into a directory, and removes all but the cluster's newest `keep`. Returns its path. A name holds the time and,
 * unless it is the default one, the cluster's name.
 */
export async function writeNextSnapshot(
  { directory, keep, cluster }: { readonly directory: string; readonly keep: number; readonly cluster: string },
  nowMs: number,
  chunks: AsyncIterable<Uint8Array>,
): Promise<string> {
  try {
    makeDirectory(directory, 0o700)
  } catch (error) {
    throw new CodedError('FileUnusable', `Cannot use the directory "${directory}": ${messageOf(error)}`, { cause: error })
  }
  const newest = `troupe-${new Date(nowMs).toISOString().replaceAll(':', '')}${cluster === 'troupe' ? '' : `-${cluster}`}.snapshot`
  const path = join(directory, newest)
  await writeSnapshot(path, chunks)
  const isOwn = (name: string) => scheduledName.test(name) && (scheduledName.exec(name)?.[1] ?? 'troupe') === cluster
  // The new one stays even if the clock was set back.
  const earlier = (await readdir(directory)).filter((name) => name !== newest && isOwn(name)).sort()
  for (const name of earlier.slice(0, Math.max(0, earlier.length + 1 - keep))) await rm(join(directory, name), { force: true })
  return path
}
