/**
 * The write-ahead log of one replica: one ordered stream of hard states and entries (votes and entries in separate streams
 * could be made durable in the wrong order, which loses committed entries), in segment files on a Disk. append() is a
 * group commit: whatever it is given becomes one batch and one sync. The form on disk is wal-record.ts's.
 *
 * Invariants:
 *   1. When append() has resolved, its records survive any crash.
 *   2. Each segment begins with the number of starts, the hard state and the newest snapshot marker, so that segments
 *      before it may be dropped once a snapshot covers their entries.
 *   3. Every start begins a new segment; a torn tail is cut before that, so only the last segment may have one.
 *
 * append() and drop() do not overlap with themselves. A failure of either leaves the log unusable: the replica must crash.
 */
import { CodedError, codeOf } from '../base/errors.js'
import { type ConfState, type Entry, emptyHardState, type HardState } from '../raft/types.js'
import { ByteWriter } from './bytes.js'
import { type Disk, type DiskFile, replaceFile } from './disk.js'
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

/** A snapshot that is stored beside the log. */
export interface SnapshotMarker {
  readonly index: number
  readonly term: number
  readonly members: ConfState
}

/** What the log said when it was opened. */
export interface WalState {
  readonly hardState: HardState
  /** Entries after the snapshot, without a gap. */
  readonly entries: readonly Entry[]
  readonly snapshot: SnapshotMarker | undefined
  /** How often the replica has been started, this time included: 1 for a new log. Durable before openWal resolves. */
  readonly starts: number
  readonly identity: Identity
}

export interface Wal {
  /** Writes records as one batch; resolves when they are durable. */
  append(records: readonly WalRecord[]): Promise<void>
  /** Removes segments that hold no entry above `index`. A marker of a snapshot at or above it must be durable. */
  drop(index: number): Promise<void>
  /** Bytes in all segments. */
  readonly size: number
  close(): Promise<void>
}

export interface WalOptions {
  /** Whose log it is, by its place among the replicas: another replica's is refused. */
  readonly replica: number
  /** The member that a new log is for. A log that is there says itself whose it is. Without it there must be one. */
  readonly member?: number
  /** The cluster: another one's log is refused. Without it, or where the log names none, any is taken. */
  readonly cluster?: string | undefined
  /** A segment that has reached this size is followed by another. Default 16 MiB. */
  readonly segmentBytesMax?: number
}

interface Segment {
  readonly sequence: number
  /** Highest index of an entry in it; 0 when it has none. */
  lastIndex: number
  size: number
}

/**
 * Opens the log, made when there is none and `member` says for whom, and replays it. Throws 'DataCorrupt' for damage other than a torn
 * tail, 'DataForeign' for the log of another replica or cluster, 'FormatUnsupported' for that of a later release, and 'LogMissing'.
 */
export async function openWal(disk: Disk, options: WalOptions): Promise<{ wal: Wal; state: WalState }> {
  const { replica, member, cluster = '', segmentBytesMax = 16 * 1024 * 1024 } = options
  const replay = createReplay({ member: member ?? replica, cluster })
  const { segments, chain } = await readSegments(disk, replica, replay, 'mend')
  const state = replay.finish()
  if (state.starts === 1 && member === undefined) throw new CodedError('LogMissing', 'Cannot open the log: no log files found')
  if (cluster !== '' && state.identity.cluster !== cluster)
    throw new CodedError('DataForeign', `Cannot use the log: it belongs to the cluster "${state.identity.cluster}", not to "${cluster}"`)
  const last = segments.at(-1)
  const wal = await createWal(disk, { replica, segmentBytesMax }, { segments, chain, next: (last?.sequence ?? 0) + 1, state })
  return { wal, state }
}

/** What a log says, without writing anything: the torn tail is passed over. Throws as openWal does. `take` sees every record, in order. */
export async function readWal(disk: Disk, replica: number | undefined, take: (record: WalRecord) => void): Promise<WalState> {
  const replay = createReplay({ member: replica ?? 0, cluster: '' })
  const all = {
    finish: replay.finish,
    record: (record: WalRecord): void => {
      take(record)
      replay.record(record)
    },
  }
  await readSegments(disk, replica, all, 'look')
  return replay.finish()
}

async function createWal(
  disk: Disk,
  { replica, segmentBytesMax }: { readonly replica: number; readonly segmentBytesMax: number },
  found: { segments: Segment[]; chain: number; next: number; state: WalState },
): Promise<Wal> {
  const { segments, state } = found
  let { chain } = found
  let { hardState, snapshot } = state
  let current: Segment
  let file: DiskFile
  /** Bytes of the file for which there is room on the disk already. */
  let reserved = 0
  const out = new ByteWriter(64 * 1024)

  function remember(record: WalRecord): void {
    if (record.type === 'hardState') hardState = record.hardState
    else if (record.type === 'entry') current.lastIndex = Math.max(current.lastIndex, record.entry.index)
    else if (record.type === 'snapshotTaken' || record.type === 'snapshotInstalled')
      snapshot = { index: record.index, term: record.term, members: record.members }
  }

  /** Adds a batch, with `before` in front of it, to the file and makes it durable. */
  async function write(records: readonly WalRecord[], before: readonly Uint8Array[]): Promise<void> {
    const pieces: Uint8Array[] = []
    for (const record of records) {
      encodeRecord(out, pieces, record)
      remember(record)
    }
    if (out.size > 0) pieces.push(out.finish())
    const { head, crc } = encodeBatchHeader(pieces, chain)
    const all = [...before, head, ...pieces]
    await makeRoom(all.reduce((sum, { length }) => sum + length, file.size))
    if (file.appendDurably) await file.appendDurably(all)
    else {
      await file.append(all)
      await file.sync()
    }
    chain = crc
    current.size = file.size
  }

  /** Syncing bytes that stand where there were zeros before costs half of what it costs to make a file longer. */
  async function makeRoom(end: number): Promise<void> {
    if (!file.reserve || end <= reserved) return
    reserved = Math.max(end, Math.min(end + Math.max(roomBytesMin, Math.min(roomBytesMax, end)), segmentBytesMax))
    await file.reserve(reserved).catch((error) => {
      // There may be room for the batch all the same: append() tells.
      if (codeOf(error) !== 'DiskFull') throw error
    })
  }

  async function begin(sequence: number): Promise<void> {
    file = await disk.create(segmentName(sequence))
    reserved = 0
    current = { sequence, lastIndex: 0, size: 0 }
    segments.push(current)
    const marker: WalRecord[] = snapshot ? [{ type: 'snapshotTaken', ...snapshot }] : []
    const header = encodeSegmentHeader({ sequence, replica, chain })
    const identity: WalRecord = { type: 'identity', ...state.identity }
    await write([{ type: 'start', count: state.starts }, identity, { type: 'hardState', hardState }, ...marker], [header])
  }

  await begin(found.next)
  return {
    get size() {
      return segments.reduce((sum, segment) => sum + segment.size, 0)
    },
    async append(records) {
      // A batch of nothing would read as the room behind the log's end.
      if (records.length === 0) return
      if (current.size >= segmentBytesMax) {
        const full = file
        await begin(current.sequence + 1)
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
  mode: 'mend' | 'look',
): Promise<{ segments: Segment[]; chain: number }> {
  const sequences = (await disk.list()).map(segmentSequence).filter((sequence) => sequence !== undefined)
  const segments: Segment[] = []
  const slabs = new Slabs()
  let chain: number | undefined
  for (const [i, sequence] of sequences.entries()) {
    const name = segmentName(sequence)
    const isLast = i === sequences.length - 1
    if (i > 0 && sequence !== (sequences[i - 1] as number) + 1) throw damaged(name, 'the previous segment is missing')
    const bytes = await disk.read(name)
    const header = decodeSegmentHeader(name, bytes)
    if (header === 'torn') {
      if (!isLast) throw damaged(name, 'its header is missing')
      if (mode === 'mend') await disk.remove(name)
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
    // What stands in the last segment may have been read from the machine's memory only (its writer died before the sync, or the sync failed,
    // after which another one would succeed and do nothing), and is built upon from now on.
    if (isLast && mode === 'mend') {
      await replaceFile(disk, name, [bytes.subarray(0, end.offset)])
      segment.size = end.offset
    }
    segments.push(segment)
  }
  return { segments, chain: chain ?? 0 }
}

/** Gives the records of one segment to `take`; returns where its last whole batch ends, and the checksum of that. */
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

function createReplay(unknown: Identity): Replay {
  let identity = unknown
  let hardState = emptyHardState
  let snapshot: SnapshotMarker | undefined
  let starts = 0
  let entries: Entry[] = []

  /** A later entry replaces those from its index on. A gap before it is closed by a later snapshot, or found in the end. */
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
          identity = { member: record.member, cluster: record.cluster || unknown.cluster }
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

/** Room that is made ahead of the batches: as much again as there is, within these bounds. */
const roomBytesMin = 64 * 1024
const roomBytesMax = 1024 * 1024

function damaged(name: string, why: string): CodedError {
  return new CodedError('DataCorrupt', `Cannot read "${name}": ${why}`, { details: { file: name } })
}
