/**
 * The on-disk format of the write-ahead log. wal.ts writes and replays it.
 *
 * segment = header batch* (in a file named wal-<sequence>.log)
 * header = "TRPWAL" version:2 sequence:4 replica:4 chain:4 crc:4
 * batch = length:4 crc:4 headcrc:4 record*
 * record = type:1 followed by its fields (see encodeRecord)
 *
 * The numbers are sizes in bytes, and integers are little endian. A segment may end with preallocated zeros. Version 1, which has no
 * identity or clock records, is still readable.
 *
 * A batch holds what one sync made durable. `crc` is the CRC-32C of its records, seeded with the previous batch's crc, and the header's
 * `chain` carries that across segments. An intact batch in the wrong position is therefore rejected too. `headcrc` covers length and crc,
 * so that a damaged length is not mistaken for a torn tail.
 *
 * Each batch is synced before the next is written, so only the last batch of the last segment can be torn by a crash. A torn batch is
 * either too short or has a sector of zeros, because only zeros are ever overwritten. Any other mismatch is corruption of acknowledged
 * data.
 */
import { unreachable } from '../base/assert.js'
import { CodedError } from '../base/errors.js'
import { ByteReader, ByteWriter } from './bytes.js'
import { crc32c } from './crc32c.js'
import type { ConfState, Entry, HardState } from './raft/types.js'
import type { Slabs } from './slabs.js'

export type WalRecord =
  /** The number of times that the replica has started. */
  | { readonly type: 'start'; readonly count: number }
  | ({ readonly type: 'identity' } & Identity)
  /** The replica's wall clock, in milliseconds since the epoch. The entries before this record were written no later. */
  | { readonly type: 'clock'; readonly timeMs: number }
  | { readonly type: 'hardState'; readonly hardState: HardState }
  | { readonly type: 'entry'; readonly entry: Entry }
  /** A local snapshot is stored, so entries up to `index` need not be replayed. */
  | { readonly type: 'snapshotTaken'; readonly index: number; readonly term: number; readonly members: ConfState }
  /** A snapshot from the leader is stored, and replaces the whole log. */
  | { readonly type: 'snapshotInstalled'; readonly index: number; readonly term: number; readonly members: ConfState }

/** The owner of a log. */
export interface Identity {
  /** The Raft member id, which is never used with another disk. */
  readonly member: number
  /** The cluster's id, or '' if it has none. */
  readonly cluster: string
}

export const segmentHeaderBytes = 24
const batchHeaderBytes = 12
const sectorBytes = 512
/**
 * The version that is written. All earlier versions can be read. Versions 3 and 4 have the layout of 2, but their entries may hold commands
 * that an earlier release would take for damage: sessions since version 3, and transactions with a revision for each key since version 4.
 */
export const walFormatVersion = 4
const magic = [0x54, 0x52, 0x50, 0x57, 0x41, 0x4c]

export interface SegmentHeader {
  readonly sequence: number
  readonly replica: number
  /** The checksum of the previous segment's last batch. */
  readonly chain: number
}

export function segmentName(sequence: number): string {
  return `wal-${String(sequence).padStart(10, '0')}.log`
}

/** Parses the sequence number from a segment's file name. Returns undefined for other files. */
export function segmentSequence(name: string): number | undefined {
  const match = /^wal-(\d{10})\.log$/.exec(name)
  return match ? Number(match[1]) : undefined
}

export function encodeSegmentHeader({ sequence, replica, chain }: SegmentHeader): Uint8Array {
  const out = new ByteWriter(segmentHeaderBytes)
  for (const byte of magic) out.byte(byte)
  out.byte(walFormatVersion & 255)
  out.byte(walFormatVersion >>> 8)
  for (const value of [sequence, replica, chain]) out.fixed32(value)
  const head = out.finish()
  out.raw(head)
  out.fixed32(crc32c(head))
  return out.finish()
}

/** Returns 'torn' if a crash could explain a bad header. Otherwise throws code 'DataCorrupt' or 'FormatUnsupported'. */
export function decodeSegmentHeader(name: string, bytes: Uint8Array): SegmentHeader | 'torn' {
  const head = bytes.subarray(0, segmentHeaderBytes)
  if (head.length < segmentHeaderBytes || head.every((byte) => byte === 0)) return 'torn'
  const reader = new ByteReader(head, magic.length)
  const version = reader.byte() | (reader.byte() << 8)
  const header = { sequence: reader.fixed32(), replica: reader.fixed32(), chain: reader.fixed32() }
  if (magic.some((byte, i) => head[i] !== byte) || reader.fixed32() !== crc32c(head.subarray(0, 20)))
    throw corrupt(name, 0, 'the header is damaged')
  if (version < 1 || version > walFormatVersion) throw unsupported(`"${name}"`, version, walFormatVersion)
  if (segmentName(header.sequence) !== name) throw corrupt(name, 0, `unexpected segment number ${header.sequence}`)
  return header
}

/** Encodes the header for a batch whose payload is in pieces. The returned `crc` seeds the next batch's checksum. */
export function encodeBatchHeader(payload: readonly Uint8Array[], chain: number): { readonly head: Uint8Array; readonly crc: number } {
  let crc = chain
  let length = 0
  for (const piece of payload) {
    crc = crc32c(piece, crc)
    length += piece.length
  }
  const out = new ByteWriter(batchHeaderBytes)
  out.fixed32(length)
  out.fixed32(crc)
  const first = out.finish()
  out.raw(first)
  out.fixed32(crc32c(first))
  return { head: out.finish(), crc }
}

export type BatchRead =
  | { readonly type: 'batch'; readonly records: WalRecord[]; readonly crc: number; readonly end: number }
  | { readonly type: 'end' }
  | { readonly type: 'torn' }

/** Decodes the batch at `offset` of a segment, copying entry data into `slabs`. Throws code 'DataCorrupt'. */
export function decodeBatch(name: string, bytes: Uint8Array, offset: number, chain: number, slabs: Slabs): BatchRead {
  if (offset === bytes.length) return { type: 'end' }
  if (bytes.length - offset < batchHeaderBytes) return { type: isZeros(bytes, offset) ? 'end' : 'torn' }
  const reader = new ByteReader(bytes, offset)
  const length = reader.fixed32()
  const crc = reader.fixed32()
  const headCrc = reader.fixed32()
  const start = offset + batchHeaderBytes
  if (headCrc !== crc32c(bytes.subarray(offset, offset + 8)) || length === 0) {
    if (isZeros(bytes, offset)) return { type: 'end' }
    if (hasZeroSector(bytes, offset, start) && !batchFollows(bytes, start)) return { type: 'torn' }
    throw corrupt(name, offset, 'a batch header is damaged')
  }
  const end = start + length
  if (end > bytes.length) return { type: 'torn' }
  if (crc32c(bytes.subarray(start, end), chain) !== crc) {
    if (hasZeroSector(bytes, start, end) && isZeros(bytes, end)) return { type: 'torn' }
    throw corrupt(name, offset, 'a checksum does not match')
  }
  return { type: 'batch', records: decodeRecords(bytes.subarray(start, end), slabs), crc, end }
}

/** Whether the rest of the segment is zeros, that is, unused preallocated space. */
function isZeros(bytes: Uint8Array, from: number): boolean {
  for (let at = from; at < bytes.length; at++) if (bytes[at] !== 0) return false
  return true
}

/** Whether the part of [from, to) in some sector is all zeros, as when a crash kept that sector from being written. */
function hasZeroSector(bytes: Uint8Array, from: number, to: number): boolean {
  for (let start = from; start < to;) {
    const end = Math.min(to, (Math.floor(start / sectorBytes) + 1) * sectorBytes)
    if (bytes.subarray(start, end).every((byte) => byte === 0)) return true
    start = end
  }
  return false
}

/** Whether a valid batch header appears at or after `from`. If so, the bytes before it were synced and cannot be torn. */
function batchFollows(bytes: Uint8Array, from: number): boolean {
  for (let at = from; at + batchHeaderBytes <= bytes.length; at++) {
    if (bytes[at] === 0 && bytes[at + 1] === 0 && bytes[at + 2] === 0 && bytes[at + 3] === 0) continue
    if (new ByteReader(bytes, at + 8).fixed32() === crc32c(bytes.subarray(at, at + 8))) return true
  }
  return false
}

const recordType = {
  start: 1,
  hardState: 2,
  normalEntry: 3,
  configEntry: 4,
  snapshotTaken: 5,
  snapshotInstalled: 6,
  identity: 7,
  clock: 8,
} as const

/** Appends a record to `out`. A large entry's data goes into `pieces` instead, after the bytes so far, to avoid copying it. */
export function encodeRecord(out: ByteWriter, pieces: Uint8Array[], record: WalRecord): void {
  switch (record.type) {
    case 'start':
      out.byte(recordType.start)
      return out.uint(record.count)
    case 'identity':
      out.byte(recordType.identity)
      out.uint(record.member)
      return out.text(record.cluster)
    case 'clock':
      out.byte(recordType.clock)
      return out.uint(record.timeMs)
    case 'hardState':
      out.byte(recordType.hardState)
      for (const value of [record.hardState.term, record.hardState.vote, record.hardState.commit]) out.uint(value)
      return
    case 'entry': {
      const { type, index, term, data } = record.entry
      out.byte(type === 'normal' ? recordType.normalEntry : recordType.configEntry)
      for (const value of [index, term, data.length]) out.uint(value)
      if (data.length < 1024) return out.raw(data)
      pieces.push(out.finish(), data)
      return
    }
    case 'snapshotTaken':
    case 'snapshotInstalled':
      out.byte(recordType[record.type])
      out.uint(record.index)
      out.uint(record.term)
      return encodeMembers(out, record.members)
    default:
      return unreachable(record)
  }
}

function decodeRecords(payload: Uint8Array, slabs: Slabs): WalRecord[] {
  const reader = new ByteReader(payload)
  const records: WalRecord[] = []
  while (!reader.done) records.push(decodeRecord(reader, slabs))
  return records
}

function decodeRecord(reader: ByteReader, slabs: Slabs): WalRecord {
  const type = reader.byte()
  switch (type) {
    case recordType.start:
      return { type: 'start', count: reader.uint() }
    case recordType.identity:
      return { type: 'identity', member: reader.uint(), cluster: reader.text() }
    case recordType.clock:
      return { type: 'clock', timeMs: reader.uint() }
    case recordType.hardState:
      return { type: 'hardState', hardState: { term: reader.uint(), vote: reader.uint(), commit: reader.uint() } }
    case recordType.normalEntry:
    case recordType.configEntry: {
      const index = reader.uint()
      const term = reader.uint()
      // Copy the data, because the segment's memory is reused.
      const data = slabs.keep(reader.blob())
      return { type: 'entry', entry: { index, term, type: type === recordType.normalEntry ? 'normal' : 'config', data } }
    }
    case recordType.snapshotTaken:
    case recordType.snapshotInstalled:
      return {
        type: type === recordType.snapshotTaken ? 'snapshotTaken' : 'snapshotInstalled',
        index: reader.uint(),
        term: reader.uint(),
        members: decodeMembers(reader),
      }
    default:
      throw new CodedError('DataCorrupt', `Cannot read the log: unknown record type ${type}`)
  }
}

/** Encodes a Raft configuration, for log records and snapshot files. */
export function encodeMembers(out: ByteWriter, { voters, votersOutgoing, learners, learnersNext, autoLeave }: ConfState): void {
  for (const ids of [voters, votersOutgoing, learners, learnersNext]) {
    out.uint(ids.length)
    for (const id of ids) out.uint(id)
  }
  out.byte(autoLeave ? 1 : 0)
}

/** The inverse of encodeMembers. Throws code 'DataCorrupt'. */
export function decodeMembers(reader: ByteReader): ConfState {
  const ids = (): number[] => Array.from({ length: reader.uint() }, () => reader.uint())
  return { voters: ids(), votersOutgoing: ids(), learners: ids(), learnersNext: ids(), autoLeave: reader.byte() === 1 }
}

/** The error for a file written by a later release. */
export function unsupported(what: string, version: number, known: number): CodedError {
  return new CodedError('FormatUnsupported', `Cannot read ${what}: its format version is ${version}, this release reads up to ${known}`, {
    details: { version, known },
  })
}

function corrupt(name: string, offset: number, why: string): CodedError {
  return new CodedError('DataCorrupt', `Cannot read "${name}": ${why} at byte ${offset}`, { details: { file: name, offset } })
}
