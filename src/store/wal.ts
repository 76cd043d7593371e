/**
 * A replica's write-ahead log, stored in segment files (wal-record.ts has the format). Hard states and entries share one ordered stream,
 * because separate streams could become durable in the wrong order and lose committed entries. Each append() is one batch and one sync.
 *
 * Invariants:
 * 1. Once append() has resolved, its records survive any crash.
 * 2. Each segment starts with the start count, the identity, the hard state and the latest snapshot marker. Earlier segments can therefore
 *    be dropped once a snapshot covers their entries.
 * 3. Every start truncates a torn tail and then begins a new segment, so only the last segment can be torn.
 *
 * Calls to append() must not overlap, nor must calls to drop(). If either fails, the log is unusable and the replica must crash.
 */
import { CodedError, codeOf } from '../base/errors.js'
import { ByteWriter } from './bytes.js'
import { type Disk, type DiskFile, replaceFile } from './disk.js'
import { type ConfState, type Entry, emptyHardState, type HardState } from './raft/types.js'
import { Slabs } from './slabs.js'
import {
  decodeBatch,
  decodeSegmentHeader,
  encodeBatchHeader,
  encodeRecord,
  encodeSegmentHeader,
  type Identity,
  segmentHeaderBytes,
  segmentName,
  segmentSequence,
  type WalRecord,
} from './wal-record.js'

/** Identifies a stored snapshot and its position in the log. */
export interface SnapshotMarker {
  readonly index: number
  readonly term: number
  readonly members: ConfState
}

/** The state recovered from the log. */
export interface WalState {
  readonly hardState: HardState
  /** The consecutive entries after the snapshot. */
  readonly entries: readonly Entry[]
  readonly snapshot: SnapshotMarker | undefined
  /** The number of starts including this one, so 1 for a new log. Durable before openWal resolves. */
  readonly starts: number
  readonly identity: Identity
}

export interface Wal {
  /** Writes records as one batch; resolves when they are durable. */
  append(records: readonly WalRecord[]): Promise<void>
  /** Removes the leading segments that have no entry above `index`. A snapshot marker at or above `index` must already be durable. */
  drop(index: number): Promise<void>
  /** The total size of all segments, in bytes. */
  readonly size: number
  close(): Promise<void>
}

export interface WalOptions {
  /** The replica's ordinal. A log of another replica is rejected. */
  readonly replica: number
  /** The member id for a new log. An existing log keeps its own. If omitted, the log must already exist. */
  readonly member?: number
  /** The cluster's id. A log of another cluster is rejected. If either id is missing, any log is accepted. */
  readonly cluster?: string | undefined
  /** The size at which a new segment is started. Default: 16 MiB. */
  readonly segmentBytesMax?: number
}

interface Segment {
  readonly sequence: number
  /** The highest entry index in the segment, or 0 if it has no entries. */
  lastIndex: number
  size: number
}

/**
 * Opens and replays the log, or creates it if there is none and `member` is set. Throws 'LogMissing', 'DataCorrupt' (damage other than a
 * torn tail), 'DataForeign' (another replica's or cluster's log) or 'FormatUnsupported' (a later release's log).
 */
export async function openWal(disk: Disk, options: WalOptions): Promise<{ wal: Wal; state: WalState }> {
  const { replica, member, cluster = '', segmentBytesMax = 16 * 1024 * 1024 } = options
  const replay = createReplay({ member: member ?? replica, cluster })
  const { segments, chain } = await readSegments(disk, replica, replay, 'repair')
  const state = replay.finish()
  if (state.starts === 1 && member === undefined) throw new CodedError('LogMissing', 'Cannot open the log: no log files found')
  if (cluster !== '' && state.identity.cluster !== cluster)
    throw new CodedError('DataForeign', `Cannot use the log: it belongs to the cluster "${state.identity.cluster}", not to "${cluster}"`)
  const last = segments.at(-1)
  const wal = await createWal(disk, { replica, segmentBytesMax }, { segments, chain, next: (last?.sequence ?? 0) + 1, state })
  return { wal, state }
}

/** Replays a log without modifying it, ignoring a torn tail. `take` receives every record in order. Throws like openWal. */
export async function readWal(disk: Disk, replica: number | undefined, take: (record: WalRecord) => void): Promise<WalState> {
  const replay = createReplay({ member: replica ?? 0, cluster: '' })
  const all = {
    finish: replay.finish,
    record: (record: WalRecord): void => {
      take(record)
      replay.record(record)
    },
  }
  await readSegments(disk, replica, all, 'read-only')
  return replay.finish()
}

async function createWal(
  disk: Disk,
  { replica, segmentBytesMax }: { readonly replica: number; readonly segmentBytesMax: number },
  found: { segments: Segment[]; chain: number; next: number; state: WalState },
): Promise<Wal> {
  const { segments } = found
  // The closures below must not refer to `found.state`, or they would keep the recovered entries in memory for as long as the log is open.
  const { starts, identity } = found.state
  let { chain } = found
  let { hardState, snapshot } = found.state
  let current: Segment
  let file: DiskFile
  /** The preallocated size of the current file. */
  let reserved = 0
  const out = new ByteWriter(64 * 1024)

  function remember(record: WalRecord): void {
    if (record.type === 'hardState') hardState = record.hardState
    else if (record.type === 'entry') current.lastIndex = Math.max(current.lastIndex, record.entry.index)
    else if (record.type === 'snapshotTaken' || record.type === 'snapshotInstalled')
      snapshot = { index: record.index, term: record.term, members: record.members }
  }

  /** Durably appends one batch, preceded by the bytes in `before`. */
  async function write(records: readonly WalRecord[], before: readonly Uint8Array[]): Promise<void> {
    const pieces: Uint8Array[] = []
    for (const record of records) {
      encodeRecord(out, pieces, record)
      remember(record)
    }
    if (out.size > 0) pieces.push(out.finish())
    const { head, crc } = encodeBatchHeader(pieces, chain)
    const all = [...before, head, ...pieces]
    await preallocate(all.reduce((sum, { length }) => sum + length, file.size))
    if (file.appendDurably) await file.appendDurably(all)
    else {
      await file.append(all)
      await file.sync()
    }
    chain = crc
    current.size = file.size
  }

  /** Preallocates up to `end` and beyond. Syncing overwritten zeros costs half as much as syncing a file that grew. */
  async function preallocate(end: number): Promise<void> {
    if (!file.reserve || end <= reserved) return
    reserved = Math.max(end, Math.min(end + Math.max(preallocateBytesMin, Math.min(preallocateBytesMax, end)), segmentBytesMax))
    await file.reserve(reserved).catch((error) => {
      // The batch itself may still fit. If not, append() fails.
      if (codeOf(error) !== 'DiskFull') throw error
    })
  }

  async function startSegment(sequence: number): Promise<void> {
    file = await disk.create(segmentName(sequence))
    reserved = 0
    current = { sequence, lastIndex: 0, size: 0 }
    segments.push(current)
    const marker: WalRecord[] = snapshot ? [{ type: 'snapshotTaken', ...snapshot }] : []
    const header = encodeSegmentHeader({ sequence, replica, chain })
    const owner: WalRecord = { type: 'identity', ...identity }
    await write([{ type: 'start', count: starts }, owner, { type: 'hardState', hardState }, ...marker], [header])
  }

  await startSegment(found.next)
  return {
    get size() {
      return segments.reduce((sum, segment) => sum + segment.size, 0)
    },
    async append(records) {
      // An empty batch would be read as the end of the log.
      if (records.length === 0) return
      if (current.size >= segmentBytesMax) {
        const full = file
        await startSegment(current.sequence + 1)
        await full.truncate(full.size)
        await full.close()
      }
      await write(records, [])
    },
    async drop(index) {
      for (let first = segments[0]; first && first !== current && first.lastIndex <= index; first = segments[0]) {
        await disk.remove(segmentName(first.sequence))
        segments.shift()
      }
    },
    close: () => file.close(),
  }
}

async function readSegments(
  disk: Disk,
  replica: number | undefined,
  replay: Pick<Replay, 'record'>,
  mode: 'repair' | 'read-only',
): Promise<{ segments: Segment[]; chain: number }> {
  const sequences = (await disk.list()).map(segmentSequence).filter((sequence) => sequence !== undefined)
  const segments: Segment[] = []
  const slabs = new Slabs()
  let chain: number | undefined
  let bytes: Uint8Array | undefined
  for (const [i, sequence] of sequences.entries()) {
    const name = segmentName(sequence)
    const isLast = i === sequences.length - 1
    if (i > 0 && sequence !== (sequences[i - 1] as number) + 1) throw damaged(name, 'the previous segment is missing')
    bytes = await disk.read(name, 0, undefined, bytes)
    const header = decodeSegmentHeader(name, bytes)
    if (header === 'torn') {
      if (!isLast) throw damaged(name, 'its header is missing')
      if (mode === 'repair') await disk.remove(name)
      break
    }
    if (replica !== undefined && header.replica !== replica)
      throw new CodedError('DataForeign', `Cannot use "${name}": it belongs to replica ${header.replica}, not ${replica}`)
    if (chain !== undefined && header.chain !== chain) throw damaged(name, 'it does not continue the previous segment')
    const segment: Segment = { sequence, lastIndex: 0, size: bytes.length }
    const end = readBatches({ name, bytes, chain: header.chain, isLast, slabs }, (record) => {
      if (record.type === 'entry') segment.lastIndex = Math.max(segment.lastIndex, record.entry.index)
      replay.record(record)
    })
    chain = end.chain
    // Rewrite the last segment, because it may exist only in the page cache: its writer may have died before the sync, or the sync failed,
    // after which another sync would succeed without writing anything.
    if (isLast && mode === 'repair') {
      await replaceFile(disk, name, [bytes.subarray(0, end.offset)])
      segment.size = end.offset
    }
    segments.push(segment)
  }
  return { segments, chain: chain ?? 0 }
}

/** Passes a segment's records to `take`. Returns the end offset and checksum of its last complete batch. */
function readBatches(
  { name, bytes, chain, isLast, slabs }: { name: string; bytes: Uint8Array; chain: number; isLast: boolean; slabs: Slabs },
  take: (record: WalRecord) => void,
): { readonly offset: number; readonly chain: number } {
  let crc = chain
  let offset = segmentHeaderBytes
  for (;;) {
    const read = decodeBatch(name, bytes, offset, crc, slabs)
    if (read.type === 'batch') {
      for (const record of read.records) take(record)
      crc = read.crc
      offset = read.end
      continue
    }
    if (read.type === 'torn' && !isLast) throw damaged(name, `a batch is truncated at byte ${offset}`)
    return { offset, chain: crc }
  }
}

interface Replay {
  record(record: WalRecord): void
  finish(): WalState
}

function createReplay(defaults: Identity): Replay {
  let identity = defaults
  let hardState = emptyHardState
  let snapshot: SnapshotMarker | undefined
  let starts = 0
  let entries: Entry[] = []

  /** A new entry replaces all entries from its index on. A gap before it must be covered by a snapshot, which finish() checks. */
  function entry(added: Entry): void {
    const first = entries[0]?.index ?? added.index
    const at = added.index - first
    if (at < 0 || at > entries.length) entries = []
    else entries.length = at
    entries.push(added)
  }

  return {
    record(record) {
      switch (record.type) {
        case 'start':
          starts = record.count
          return
        case 'hardState':
          hardState = record.hardState
          return
        case 'entry':
          return entry(record.entry)
        case 'identity':
          identity = { member: record.member, cluster: record.cluster || defaults.cluster }
          return
        case 'clock':
          return
        case 'snapshotInstalled':
          entries = []
          snapshot = record
          return
        case 'snapshotTaken':
          if (record.index >= (snapshot?.index ?? 0)) snapshot = record
      }
    },
    finish() {
      const base = snapshot?.index ?? 0
      const after = entries.filter(({ index }) => index > base)
      const first = after[0]
      if (first && first.index !== base + 1) throw damaged('the log', `entries ${base + 1} to ${first.index - 1} are missing`)
      const marker = snapshot && { index: snapshot.index, term: snapshot.term, members: snapshot.members }
      return { hardState, entries: after, snapshot: marker, starts: starts + 1, identity }
    },
  }
}

/** The bounds of a preallocation, which otherwise doubles the file. */
const preallocateBytesMin = 64 * 1024
const preallocateBytesMax = 1024 * 1024

function damaged(name: string, why: string): CodedError {
  return new CodedError('DataCorrupt', `Cannot read "${name}": ${why}`, { details: { file: name } })
}
