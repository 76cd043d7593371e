/**
 * The snapshot format, which is the same on disk and in transit. It is a sequence of frames, `length:4 crc:4 payload`, little endian, in
 * which each checksum continues from the previous one. The first frame is the SnapshotMarker, and the others are the state's blocks
 * (mvcc/snapshot.ts). A file is written under a temporary name, synced and renamed, so a file with the final name is complete.
 */
import { CodedError } from '../base/errors.js'
import { ByteReader, ByteWriter } from './bytes.js'
import { crc32c } from './crc32c.js'
import type { Disk } from './disk.js'
import { createKeyspaceLoader } from './mvcc/snapshot.js'
import { type StateExtras, StoreState } from './state.js'
import type { SnapshotMarker } from './wal.js'
import { decodeMembers, encodeMembers, unsupported } from './wal-record.js'

const frameHeaderBytes = 8
const formatVersion = 1
const magic = 'TRPSNAP'

const frameBytesMax = 64 * 1024 * 1024

/** The sizes of the chunks in which a file is sent, and loaded. */
const chunkBytes = 512 * 1024
const loadChunkBytes = 4 * 1024 * 1024

export function snapshotName(index: number): string {
  return `snapshot-${String(index).padStart(16, '0')}.snap`
}

/** Parses the index from a snapshot's file name. Returns undefined for other files. */
export function snapshotIndex(name: string): number | undefined {
  const match = /^snapshot-(\d{16})\.snap$/.exec(name)
  return match ? Number(match[1]) : undefined
}

/** Writes a snapshot file, yielding to other work between blocks. */
export async function writeSnapshotFile(disk: Disk, marker: SnapshotMarker, blocks: Iterable<Uint8Array>): Promise<void> {
  const name = snapshotName(marker.index)
  const file = await disk.create(`${name}.tmp`)
  try {
    for (const frame of snapshotFrames(marker, blocks)) await file.append(frame)
    await file.sync()
  } finally {
    await file.close()
  }
  await disk.rename(`${name}.tmp`, name)
}

/** Encodes a snapshot, one frame at a time. */
export function* snapshotFrames(marker: SnapshotMarker, blocks: Iterable<Uint8Array>): Generator<readonly Uint8Array[], void, void> {
  let crc = 0
  const frame = (payload: Uint8Array): readonly Uint8Array[] => {
    crc = crc32c(payload, crc)
    const head = new ByteWriter(frameHeaderBytes)
    head.fixed32(payload.length)
    head.fixed32(crc)
    return [head.finish(), payload]
  }
  yield frame(encodeMarker(marker))
  for (const block of blocks) yield frame(block)
}

/** Reads a stored snapshot in chunks, from byte offset `begin`. Throws code 'FileNotFound'. */
export async function* snapshotChunks(disk: Disk, index: number, begin = 0): AsyncGenerator<Uint8Array, void, void> {
  for (let offset = begin; ;) {
    const chunk = await disk.read(snapshotName(index), offset, chunkBytes)
    if (chunk.length === 0) return
    yield chunk
    offset += chunk.length
  }
}

/** Reads a stored snapshot into two buffers in turn, so that the disk fills one while `take` works on the other. */
async function readAhead(disk: Disk, index: number, take: (chunk: Uint8Array) => void): Promise<void> {
  const name = snapshotName(index)
  let spent: Uint8Array | undefined
  let chunk = await disk.read(name, 0, loadChunkBytes)
  for (let offset = chunk.length; chunk.length > 0; offset += chunk.length) {
    const next = disk.read(name, offset, loadChunkBytes, spent)
    spent = chunk
    try {
      take(spent)
    } finally {
      chunk = await next
    }
  }
}

/** Loads a stored snapshot. Throws code 'DataCorrupt'. */
export async function loadSnapshotFile(disk: Disk, marker: SnapshotMarker): Promise<StoreState> {
  const receiver = createSnapshotReceiver(marker)
  try {
    await readAhead(disk, marker.index, receiver.chunk)
  } catch (error) {
    if (error instanceof CodedError && error.code === 'FileNotFound') throw corrupt(marker, 'its file is missing')
    throw error
  }
  return receiver.finish()
}

/** Verifies and loads a snapshot from chunks of any size. */
export interface SnapshotReceiver {
  /** The caller may reuse the bytes afterwards. Throws code 'DataCorrupt'. */
  chunk(bytes: Uint8Array): void
  /** Returns the loaded state. Throws code 'DataCorrupt' if the snapshot is incomplete. */
  finish(): StoreState
  /** The snapshot's marker, once its first frame has arrived. */
  readonly marker: SnapshotMarker | undefined
}

/** If `wanted` is given, the receiver rejects a snapshot with another index or term. */
export function createSnapshotReceiver(wanted?: Pick<SnapshotMarker, 'index' | 'term'>): SnapshotReceiver {
  let marker: Pick<SnapshotMarker, 'index' | 'term'> = wanted ?? { index: 0, term: 0 }
  let received: SnapshotMarker | undefined
  const loader = createKeyspaceLoader()
  /** Its first `held` bytes are the start of a frame that continues in the next chunk. */
  let partial = new Uint8Array(frameHeaderBytes)
  let held = 0
  let crc = 0
  let begun = false

  /** The size of the frame that `bytes` start with, or of a header if they are too short to show it. */
  function sizeOfFrame(bytes: Uint8Array): number {
    if (bytes.length < frameHeaderBytes) return frameHeaderBytes
    const length = new ByteReader(bytes).fixed32()
    if (length > frameBytesMax) throw corrupt(marker, 'a frame is damaged')
    return frameHeaderBytes + length
  }

  /** Adds to the partial frame, and loads it once it is complete. Returns the number of bytes used. */
  function collect(bytes: Uint8Array): number {
    const size = sizeOfFrame(partial.subarray(0, held))
    if (partial.length < size) {
      const larger = new Uint8Array(size)
      larger.set(partial.subarray(0, held))
      partial = larger
    }
    const used = Math.min(bytes.length, size - held)
    partial.set(bytes.subarray(0, used), held)
    held += used
    const whole = partial.subarray(0, held)
    if (held === sizeOfFrame(whole)) {
      held = 0
      frame(whole)
    }
    return used
  }

  function frame(bytes: Uint8Array): void {
    const payload = bytes.subarray(frameHeaderBytes)
    crc = crc32c(payload, crc)
    if (crc !== new ByteReader(bytes, 4).fixed32()) throw corrupt(marker, 'a checksum does not match')
    if (begun) return loader.block(payload)
    begun = true
    received = decodeMarker(payload)
    const { index, term } = received
    if (wanted && (index !== wanted.index || term !== wanted.term)) throw corrupt(wanted, `the file has index ${index} and term ${term}`)
    marker = received
  }

  return {
    get marker() {
      return received
    },
    chunk(bytes) {
      for (let rest = bytes; rest.length > 0;) {
        const size = held === 0 ? sizeOfFrame(rest) : Number.POSITIVE_INFINITY
        if (size > rest.length) rest = rest.subarray(collect(rest))
        else {
          frame(rest.subarray(0, size))
          rest = rest.subarray(size)
        }
      }
    },
    finish() {
      if (held > 0) throw corrupt(marker, 'the file is truncated')
      return new StoreState(loader.finish(), loader.extras as StateExtras | undefined)
    },
  }
}

function encodeMarker({ index, term, members }: SnapshotMarker): Uint8Array {
  const out = new ByteWriter()
  out.text(magic)
  for (const value of [formatVersion, index, term]) out.uint(value)
  encodeMembers(out, members)
  return out.finish()
}

function decodeMarker(payload: Uint8Array): SnapshotMarker {
  const reader = new ByteReader(payload)
  if (reader.text() !== magic) throw new CodedError('DataCorrupt', 'Cannot read a snapshot: not a Troupe snapshot file')
  const version = reader.uint()
  if (version > formatVersion) throw unsupported('a snapshot', version, formatVersion)
  return { index: reader.uint(), term: reader.uint(), members: decodeMembers(reader) }
}

function corrupt({ index }: Pick<SnapshotMarker, 'index'>, why: string): CodedError {
  return new CodedError('DataCorrupt', `Cannot read the snapshot at ${index}: ${why}`, { details: { file: snapshotName(index) } })
}
