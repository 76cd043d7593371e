/**
 * Writes a container's log in CRI's format, `<RFC 3339 nano> <stream> <F|P> <text>`. The runtime server writes it, so no line is lost while
 * the kubelet is down. Lines over 16 KiB are split into partial lines.
 */
import { closeSync, mkdirSync, openSync, renameSync, rmSync, statSync, writeSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { defaultLogLimits, type LogLimits } from '../log-limits.js'
import { entriesOf } from './placeholders.js'

const lineBytesMax = 16 * 1024

export interface LogFile {
  write(stream: 'stdout' | 'stderr', chunk: Buffer): void
  /** Flushes incomplete lines and closes the file. */
  close(): void
  /** The last bytes written, at most 80 lines and 2 KiB (termination message fallback). */
  tail(): string
}

/** Opens the log for appending, and creates its directory. */
export function openLogFile(path: string, { fileBytesMax, filesMax }: LogLimits = defaultLogLimits): LogFile {
  mkdirSync(dirname(path), { recursive: true })
  let file = openSync(path, 'a', 0o640)
  let size = statSync(path).size
  let closed = false
  let tail = Buffer.alloc(0)
  const partial = { stdout: Buffer.alloc(0), stderr: Buffer.alloc(0) }

  const rotate = () => {
    rotateLogFile(path, filesMax)
    size = 0
    try {
      mkdirSync(dirname(path), { recursive: true })
      const full = file
      file = openSync(path, 'a', 0o640)
      closeSync(full)
    } catch {
      // Keep the old file. An exception here would end the server and every container.
    }
  }
  const line = (stream: string, tag: 'F' | 'P', text: Buffer) => {
    const record = Buffer.concat([Buffer.from(`${timestamp()} ${stream} ${tag} `), text, Buffer.from('\n')])
    if (size && size + record.length > fileBytesMax) rotate()
    try {
      writeSync(file, record)
    } catch {
      // On a full disk, drop the line and keep the container running.
    }
    size += record.length
  }
  return {
    write(stream, chunk) {
      if (closed) return
      tail = Buffer.concat([tail, chunk])
      if (tail.length > 2048) tail = tail.subarray(tail.length - 2048)
      let rest: Buffer = partial[stream].length ? Buffer.concat([partial[stream], chunk]) : chunk
      for (let end = rest.indexOf(10); end >= 0; end = rest.indexOf(10)) {
        let text = rest.subarray(0, end)
        for (; text.length > lineBytesMax; text = text.subarray(lineBytesMax)) line(stream, 'P', text.subarray(0, lineBytesMax))
        line(stream, 'F', text)
        rest = rest.subarray(end + 1)
      }
      for (; rest.length > lineBytesMax; rest = rest.subarray(lineBytesMax)) line(stream, 'P', rest.subarray(0, lineBytesMax))
      partial[stream] = Buffer.from(rest)
    },
    close() {
      if (closed) return
      closed = true
      for (const stream of ['stdout', 'stderr'] as const) if (partial[stream].length) line(stream, 'P', partial[stream])
      closeSync(file)
    },
    tail: () => tail.toString('utf8').split('\n').slice(-81).join('\n'),
  }
}

const stampPattern = /^(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)$/

/** A log's rotated files, newest first. Numbered ones come from earlier releases, where `.1` is the newest. */
export function rotatedFiles(path: string): string[] {
  const prefix = `${basename(path)}.`
  const suffixes = entriesOf(dirname(path)).flatMap((name) => (name.startsWith(prefix) ? [name.slice(prefix.length)] : []))
  const stamped = suffixes.filter((suffix) => stampPattern.test(suffix))
  const numbered = suffixes.filter((suffix) => /^\d$/.test(suffix))
  return [...stamped.sort().reverse(), ...numbered.sort()].map((suffix) => `${path}.${suffix}`)
}

/** Renames the log to `PATH.YYYYMMDD-HHMMSS` (pkg/kubelet/logs), and drops the oldest files. */
export function rotateLogFile(path: string, filesMax: number): void {
  const rotated = rotatedFiles(path)
  // Names must ascend, also with two rotations in one second or after the clock was set back.
  const newest = rotated[0]?.slice(path.length + 1) ?? ''
  const last = stampPattern.test(newest) ? Date.parse(newest.replace(stampPattern, '$1-$2-$3T$4:$5:$6Z')) || 0 : 0
  const stamp = new Date(Math.max(Date.now(), last + 1000)).toISOString().replace(/[-:]/g, '').replace('T', '-').slice(0, 15)
  try {
    for (const old of rotated.slice(filesMax - 2)) rmSync(old, { force: true })
    renameSync(path, `${path}.${stamp}`)
  } catch {
    // A pod with the node's /var/log has removed the file.
  }
}

/** Implements Runtime.removeLogs. Also removes the log's rotated files. */
export async function removeLogs(path: string): Promise<void> {
  for (const each of [path, ...rotatedFiles(path)]) rmSync(each, { recursive: true, force: true })
}

/** The millisecond of the last line, and the monotonic time of the first line in it. */
let tick = { ms: 0, at: 0 }

/** The wall time as RFC 3339. The monotonic clock stops while the machine sleeps, so it only orders the lines of one millisecond. */
function timestamp(): string {
  const ms = Date.now()
  const at = performance.now()
  if (ms !== tick.ms) tick = { ms, at }
  const nanoseconds = Math.min(999_999, Math.round((at - tick.at) * 1e6))
  return `${new Date(ms).toISOString().slice(0, -1)}${String(nanoseconds).padStart(6, '0')}Z`
}
