/**
 * Collected logs on disk: numbered segment files with one batch of lines, as JSON, per line. The oldest segment is removed when the
 * size limit is reached.
 *
 * A stream's cursor is its last stored line, so one write stores lines and moves the cursor, and a crash cannot separate the two.
 * cursors.json has the cursors as they were when the newest segment began.
 */
import { codeOf } from '../../../base/errors.js'
import { createLimiter } from '../../../base/limiter.js'
import { type Disk, type DiskFile, replaceFile } from '../../../store/disk.js'
import type { LogOrigin } from './protocol.js'

/** `ordinal` distinguishes lines with the same RFC 3339 timestamp. */
export type Line = readonly [timestamp: string, ordinal: number, message: string]
/** `latestMs` is present while an earlier line has a later time, because the clock was set back. */
export type Cursor = readonly [timestamp: string, ordinal: number, latestMs?: number]

export interface Batch {
  readonly stream: string
  readonly origin: LogOrigin
  readonly lines: readonly Line[]
}

export interface Segment {
  readonly number: number
  bytes: number
}

const segmentBytesMax = 1024 * 1024
const cursorsFile = 'cursors.json'
const fileOf = ({ number }: Segment): string => `${String(number).padStart(10, '0')}.ndjson`
const encode = (value: unknown): Uint8Array => new TextEncoder().encode(`${JSON.stringify(value)}\n`)

/** Damaged lines are skipped. */
function decode<T>(bytes: Uint8Array): T[] {
  const values: T[] = []
  for (const line of new TextDecoder().decode(bytes).split('\n'))
    try {
      if (line) values.push(JSON.parse(line) as T)
    } catch {}
  return values
}

export class LogStore {
  /** Oldest first. */
  readonly segments: Segment[] = []
  /** By stream. The writer of a stream deletes its cursor when the stream is gone for good. */
  readonly cursors = new Map<string, Cursor>()
  readonly #disk: Disk
  readonly #maxBytes: number
  readonly #inOrder = createLimiter(1)
  #newest: { readonly segment: Segment; readonly file: DiskFile } | undefined

  private constructor(disk: Disk, maxBytes: number) {
    this.#disk = disk
    this.#maxBytes = maxBytes
  }

  static async open(disk: Disk, maxBytes: number): Promise<LogStore> {
    const store = new LogStore(disk, maxBytes)
    await store.#recover()
    await store.#trim()
    return store
  }

  get bytes(): number {
    return this.segments.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  /** After a failure, the next append overwrites what was partly written. */
  append(batch: Batch): Promise<void> {
    return this.#inOrder(async () => {
      const hasRoom = this.#newest && this.#newest.segment.bytes < Math.min(segmentBytesMax, this.#maxBytes / 8)
      const { segment, file } = (hasRoom && this.#newest) || (await this.#startSegment())
      await file.append([encode(batch)])
      segment.bytes = file.size
      this.#advance(batch)
      await this.#trim()
    })
  }

  /** The batches between two byte offsets. Empty if the segment has been removed. */
  read(segment: Segment, from = 0, to = segment.bytes): Promise<Batch[]> {
    return this.#read(fileOf(segment), from, to - from)
  }

  /** Reads a file written by saveState(). */
  async loadState<T>(name: string): Promise<T | undefined> {
    return (await this.#read<T>(name))[0]
  }

  saveState(name: string, value: unknown): Promise<void> {
    return replaceFile(this.#disk, name, [encode(value)])
  }

  close(): Promise<void> {
    return this.#inOrder(async () => {
      await this.#newest?.file.sync()
      await this.#disk.close()
    })
  }

  async #read<T>(name: string, offset?: number, length?: number): Promise<T[]> {
    try {
      return decode(await this.#disk.read(name, offset, length))
    } catch (error) {
      if (codeOf(error) === 'FileNotFound') return []
      throw error
    }
  }

  async #recover(): Promise<void> {
    for (const name of (await this.#disk.list()).filter((one) => /^\d{10}\.ndjson$/.test(one))) {
      await this.#newest?.file.close()
      const file = await this.#disk.open(name)
      this.#newest = { file, segment: { number: Number.parseInt(name, 10), bytes: file.size } }
      this.segments.push(this.#newest.segment)
    }
    if (!this.#newest) return
    const { segment, file } = this.#newest
    segment.bytes = (await this.#disk.read(fileOf(segment))).lastIndexOf(10) + 1
    await file.truncate(segment.bytes)
    for (const [stream, cursor] of (await this.loadState<[string, Cursor][]>(cursorsFile)) ?? []) this.cursors.set(stream, cursor)
    for (const batch of await this.read(segment)) this.#advance(batch)
  }

  #advance({ stream, lines }: Batch): void {
    const first = lines[0]
    const last = lines.at(-1)
    if (!first || !last) return
    const [before = first[0], , known = 0] = this.cursors.get(stream) ?? []
    const latestMs = Math.max(known, Date.parse(before), Date.parse(first[0]))
    this.cursors.set(stream, latestMs > Date.parse(last[0]) ? [last[0], last[1], latestMs] : [last[0], last[1]])
  }

  async #startSegment(): Promise<{ segment: Segment; file: DiskFile }> {
    const previous = this.#newest
    await previous?.file.sync()
    await this.saveState(cursorsFile, [...this.cursors])
    const segment = { number: (previous?.segment.number ?? 0) + 1, bytes: 0 }
    this.#newest = { segment, file: await this.#disk.create(fileOf(segment)) }
    this.segments.push(segment)
    await previous?.file.close()
    return this.#newest
  }

  async #trim(): Promise<void> {
    while (this.segments.length > 1 && this.bytes > this.#maxBytes) await this.#disk.remove(fileOf(this.segments.shift() as Segment))
  }
}
