/** Reads CRI log files, across rotations. */
import type { Stats } from 'node:fs'
import { type FileHandle, open, stat } from 'node:fs/promises'
import type { Runtime } from '../runtime.js'
import { filesMax, rotatedFiles } from './log-file.js'

const chunkBytes = 64 * 1024
/** A quiet log is polled less and less often, because the logs add-on follows every container. */
const pollMsMin = 50
const pollMsMax = 500
/** A file's modification time can be this much earlier than the timestamp of its last line. */
const mtimeSlackMs = 2_000

interface OpenLog {
  readonly handle: FileHandle
  readonly stats: Stats
  position: number
}

/** See Runtime.readLog. A follower waits for a file that does not exist yet; for other readers it is empty. */
export const readLogFile: Runtime['readLog'] = async function* (path, { follow, tailLines, since, finished, signal }) {
  const from = since === undefined || tailLines !== undefined ? Number.POSITIVE_INFINITY : since - mtimeSlackMs
  const files = await openNewest(path, ({ mtimeMs }, isRotated) => !isRotated || mtimeMs >= from)
  try {
    const [first] = files
    if (first && tailLines !== undefined) first.position = await startOfTail(first.handle, first.stats.size, tailLines)
    const buffer = Buffer.alloc(chunkBytes)
    let pollMs = pollMsMin
    while (!signal.aborted) {
      const isOver = !follow || finished()
      // Before the read, so that a file that has been rotated is read to its end. Open files keep their disk space.
      if (follow && files.length < filesMax) files.push(...(await openNewer(path, files.at(-1))))
      const [file] = files
      // Without `follow`, lines written during the read are left out: a tail of one line is one line.
      const left = file && !follow ? file.stats.size - file.position : chunkBytes
      const read = (await file?.handle.read(buffer, 0, Math.min(chunkBytes, left), file.position))?.bytesRead
      if (file && read) {
        file.position += read
        pollMs = pollMsMin
        yield new Uint8Array(buffer.subarray(0, read))
      } else if (files.length > 1) await files.shift()?.handle.close()
      else if (isOver) return
      else {
        await new Promise((resolve) => setTimeout(resolve, pollMs))
        pollMs = Math.min(pollMsMax, pollMs * 1.05)
      }
    }
  } finally {
    for (const { handle } of files) await handle.close()
  }
}

async function openNewer(path: string, known: OpenLog | undefined): Promise<OpenLog[]> {
  const isNew = ({ ino }: Stats): boolean => ino !== known?.stats.ino
  return (await stat(path).then(isNew, () => false)) ? openNewest(path, isNew) : []
}

/** Opens the log and its rotated files, back to the first that is not wanted. Returns them oldest first. */
async function openNewest(path: string, isWanted: (stats: Stats, isRotated: boolean) => boolean): Promise<OpenLog[]> {
  const files: OpenLog[] = []
  /** Returns whether older files are of interest. */
  const add = async (name: string): Promise<boolean> => {
    const handle = await open(name, 'r').catch(() => undefined)
    if (!handle) return true
    const stats = await handle.stat()
    const wanted = isWanted(stats, name !== path)
    // The log has been rotated since it was opened. The files after it are left for the next call.
    const isRepeated = stats.ino === files.at(-1)?.stats.ino
    if (isRepeated) for (const newer of files.splice(0, files.length - 1)) await newer.handle.close()
    if (wanted && !isRepeated) files.unshift({ handle, stats, position: 0 })
    else await handle.close()
    return wanted
  }
  if (await add(path)) for (const name of rotatedFiles(path)) if (!(await add(name))) break
  return files
}

/** The position of the first of the last `lines` lines. */
async function startOfTail(file: FileHandle, size: number, lines: number): Promise<number> {
  if (lines <= 0) return size
  const buffer = Buffer.alloc(chunkBytes)
  let found = 0
  for (let end = size; end > 0; ) {
    const start = Math.max(0, end - chunkBytes)
    const { bytesRead } = await file.read(buffer, 0, end - start, start)
    for (let i = bytesRead - 1; i >= 0; i--) {
      // The newline that ends the last line begins no line.
      if (buffer[i] === 10 && start + i !== size - 1 && ++found === lines) return start + i + 1
    }
    end = start
  }
  return 0
}
