/** Reads CRI log files, across rotations. */
import { closeSync, fstatSync, openSync, read, type Stats } from 'node:fs'
import { stat } from 'node:fs/promises'
import { promisify } from 'node:util'
import type { Runtime } from '../runtime.js'
import { rotatedFiles } from './log-file.js'

const chunkBytes = 64 * 1024
/** A quiet log is polled less and less often, because the logs add-on follows every container. */
const openFilesMax = 5
const pollMsMin = 50
const pollMsMax = 500
/** A file's modification time can be this much earlier than the timestamp of its last line. */
const mtimeSlackMs = 2_000

const readAt = promisify(read)

interface OpenLog {
  readonly fd: number
  readonly stats: Stats
  position: number
}

/** See Runtime.readLog. A follower waits for a file that does not exist yet; for other readers it is empty. */
export const readLogFile: Runtime['readLog'] = async function* (path, { follow, tailLines, since, finished, signal }) {
  const from = since === undefined || tailLines !== undefined ? Number.POSITIVE_INFINITY : since - mtimeSlackMs
  const files = openNewest(path, ({ mtimeMs }, isRotated) => !isRotated || mtimeMs >= from)
  try {
    const [first] = files
    if (first && tailLines !== undefined) first.position = await startOfTail(first.fd, first.stats.size, tailLines)
    const buffer = Buffer.alloc(chunkBytes)
    let pollMs = pollMsMin
    while (!signal.aborted) {
      const isOver = !follow || finished()
      // Before the read, so that a file that has been rotated is read to its end. Open files keep their disk space.
      if (follow && files.length < openFilesMax) files.push(...(await openNewer(path, files.at(-1))))
      const [file] = files
      // Without `follow`, lines written during the read are left out: a tail of one line is one line.
      const left = file && !follow ? file.stats.size - file.position : chunkBytes
      const bytes = file && (await readAt(file.fd, buffer, 0, Math.min(chunkBytes, left), file.position)).bytesRead
      if (file && bytes) {
        file.position += bytes
        pollMs = pollMsMin
        yield new Uint8Array(buffer.subarray(0, bytes))
      } else if (files.length > 1) closeAll(files.splice(0, 1))
      else if (isOver) return
      else {
        await new Promise((resolve) => setTimeout(resolve, pollMs))
        pollMs = Math.min(pollMsMax, pollMs * 1.05)
      }
    }
  } finally {
    closeAll(files)
  }
}

function closeAll(files: readonly OpenLog[]): void {
  for (const { fd } of files) closeSync(fd)
}

/** Synchronous, because Node leaks the descriptor of an open that is in progress when its thread is killed. */
function tryOpen(path: string): number | undefined {
  try {
    return openSync(path, 'r')
  } catch {
    return undefined
  }
}

async function openNewer(path: string, known: OpenLog | undefined): Promise<OpenLog[]> {
  const isNew = ({ ino }: Stats): boolean => ino !== known?.stats.ino
  return (await stat(path).then(isNew, () => false)) ? openNewest(path, isNew) : []
}

/** Opens the log and its rotated files, back to the first that is not wanted. Returns them oldest first. */
function openNewest(path: string, isWanted: (stats: Stats, isRotated: boolean) => boolean): OpenLog[] {
  const files: OpenLog[] = []
  /** Returns whether older files are of interest. */
  const add = (name: string): boolean => {
    const fd = tryOpen(name)
    if (fd === undefined) return true
    const stats = fstatSync(fd)
    const wanted = isWanted(stats, name !== path)
    // The log has been rotated since it was opened. The files after it are left for the next call.
    const isRepeated = stats.ino === files.at(-1)?.stats.ino
    if (isRepeated) closeAll(files.splice(0, files.length - 1))
    if (wanted && !isRepeated) files.unshift({ fd, stats, position: 0 })
    else closeSync(fd)
    return wanted
  }
  if (add(path)) for (const name of rotatedFiles(path)) if (!add(name)) break
  return files
}

/** The position of the first of the last `lines` lines. */
async function startOfTail(fd: number, size: number, lines: number): Promise<number> {
  if (lines <= 0) return size
  const buffer = Buffer.alloc(chunkBytes)
  let found = 0
  for (let end = size; end > 0;) {
    const start = Math.max(0, end - chunkBytes)
    const { bytesRead } = await readAt(fd, buffer, 0, end - start, start)
    for (let i = bytesRead - 1; i >= 0; i--) {
      // The newline that ends the last line begins no line.
      if (buffer[i] === 10 && start + i !== size - 1 && ++found === lines) return start + i + 1
    }
    end = start
  }
  return 0
}
