/**
 * Serializes a keyspace to a sequence of blocks, and back. A snapshot holds the state just before the compact revision (the base), followed
 * by every write since. Loading replays those writes, which restores versions, history and events exactly.
 *
 * The rest of the store's state (such as leases, users and sessions; see state.ts) is one extra block of JSON. A snapshot without that block
 * uses format 1, and one with it format 2. A restored store uses format 3, whose first block also lists the gaps in its revisions.
 *
 * Blocks are generated lazily, and writes may happen in between. The keyspace is pinned and versions are immutable, so all blocks show the
 * revision at which the snapshot was taken.
 */
import { CodedError } from '../../base/errors.js'
import { bounds } from '../bounds.js'
import { ByteReader, ByteWriter } from '../bytes.js'
import type { KeyValue } from '../protocol.js'
import { Slabs } from '../slabs.js'
import { Keyspace } from './keyspace.js'
import type { RevisionGap } from './revision-gaps.js'

const formatVersions = [1, 2, 3] as const

const blockType = { start: 1, base: 2, writes: 3, end: 4, extras: 5 } as const

/** A snapshot in progress. `blocks` can be iterated once. */
export interface PendingSnapshot {
  readonly blocks: Iterable<Uint8Array>
  /** Unpins the keyspace. Must be called whether or not all blocks were read. */
  release(): void
}

/** Snapshots the keyspace at its current revision, together with `extras`, which must be plain data. */
export function takeSnapshot(keyspace: Keyspace, extras?: unknown): PendingSnapshot {
  const extrasJson = extras === undefined ? undefined : JSON.stringify(extras)
  const release = keyspace.pin()
  const { revision, compactRevision, keys, hash } = keyspace
  return { blocks: makeBlocks(keyspace, { revision, compactRevision, keys, hash }, extrasJson), release }
}

function* makeBlocks(
  keyspace: Keyspace,
  { revision, compactRevision, keys, hash }: Readonly<Record<'revision' | 'compactRevision' | 'keys' | 'hash', number>>,
  extras: string | undefined,
): Generator<Uint8Array, void, void> {
  const out = new ByteWriter(64 * 1024)
  out.byte(blockType.start)
  const { gaps } = keyspace.history
  for (const value of [gaps.length > 0 ? 3 : extras === undefined ? 1 : 2, revision, compactRevision]) out.uint(value)
  for (const { after, next } of gaps) for (const value of [after, next]) out.uint(value)
  yield out.finish()
  const firstWrite = Math.max(compactRevision, 2)
  yield* baseBlocks(keyspace, firstWrite, out)
  yield* writeBlocks(keyspace, firstWrite, revision, out)
  if (extras !== undefined) {
    out.byte(blockType.extras)
    out.text(extras)
    yield out.finish()
  }
  out.byte(blockType.end)
  out.uint(keys)
  out.uint(hash)
  yield out.finish()
}

function* baseBlocks(keyspace: Keyspace, firstWrite: number, out: ByteWriter): Generator<Uint8Array, void, void> {
  let after: string | undefined
  do {
    const { items, last } = keyspace.baseAfter(after, firstWrite, bounds.snapshotKeysMax)
    out.byte(blockType.base)
    for (const item of items) {
      if (out.size >= bounds.snapshotBlockBytes) {
        yield out.finish()
        out.byte(blockType.base)
      }
      writeItem(out, item)
    }
    // Yield even an empty block: the scan took time, and other work runs only between blocks.
    yield out.finish()
    after = last
  } while (after !== undefined)
}

function* writeBlocks(keyspace: Keyspace, first: number, last: number, out: ByteWriter): Generator<Uint8Array, void, void> {
  for (let revision = keyspace.history.after(first - 1); revision <= last; revision = keyspace.history.after(revision)) {
    const changes = keyspace.history.at(revision)
    if (out.size === 0) out.byte(blockType.writes)
    out.uint(changes.length)
    for (const { event } of changes) {
      out.byte(event.type === 'put' ? 1 : 0)
      out.text(event.item.key)
      if (event.type === 'delete') continue
      out.uint(event.item.lease)
      out.blob(event.item.value)
    }
    if (out.size >= bounds.snapshotBlockBytes) yield out.finish()
  }
  if (out.size > 0) yield out.finish()
}

/** Rebuilds a keyspace from snapshot blocks. */
export interface KeyspaceLoader {
  /** Loads the next block. The caller may reuse its buffer afterwards. Throws code 'DataCorrupt'. */
  block(bytes: Uint8Array): void
  /** Returns the keyspace. Throws code 'DataCorrupt' if blocks are missing. */
  finish(): Keyspace
  /** The content of the extra block, if there was one. */
  readonly extras: unknown
}

export function createKeyspaceLoader(): KeyspaceLoader {
  let keyspace: Keyspace | undefined
  let target = { revision: 0, compactRevision: 0 }
  let ended = false
  let extras: unknown
  const slabs = new Slabs()

  function start(reader: ByteReader): void {
    const version = reader.uint()
    if (!formatVersions.some((one) => one === version))
      throw corrupt(`format version is ${version}; supported versions: ${formatVersions.join(', ')}`)
    target = { revision: reader.uint(), compactRevision: reader.uint() }
    const gaps: RevisionGap[] = []
    while (version === 3 && !reader.done) gaps.push({ after: reader.uint(), next: reader.uint() })
    keyspace = new Keyspace(Math.max(target.compactRevision, 2) - 1, gaps)
  }

  function end(filled: Keyspace, reader: ByteReader): void {
    if (target.compactRevision > 0) filled.compact(target.compactRevision)
    const keys = reader.uint()
    const hash = reader.uint()
    if (filled.revision !== target.revision || filled.keys !== keys || filled.hash !== hash)
      throw corrupt(`found revision ${filled.revision} with ${filled.keys} keys, expected revision ${target.revision} with ${keys}`)
    ended = true
  }

  return {
    block(bytes) {
      const reader = new ByteReader(bytes)
      const type = reader.byte()
      if (type === blockType.start && !keyspace) return start(reader)
      if (!keyspace || ended) throw corrupt('its blocks are out of order')
      if (type === blockType.base) while (!reader.done) keyspace.restore(readItem(reader, slabs))
      else if (type === blockType.writes) while (!reader.done) readWrites(keyspace, reader, slabs)
      else if (type === blockType.extras) extras = JSON.parse(reader.text())
      else if (type === blockType.end) end(keyspace, reader)
      else throw corrupt(`unknown block type ${type}`)
    },
    get extras() {
      return extras
    },
    finish() {
      if (!keyspace || !ended) throw corrupt('blocks are missing')
      return keyspace
    },
  }
}

function readWrites(keyspace: Keyspace, reader: ByteReader, slabs: Slabs): void {
  for (let left = reader.uint(); left > 0; left--) {
    const isPut = reader.byte() === 1
    const key = reader.text()
    if (!isPut) keyspace.delete({ key })
    else {
      const lease = reader.uint()
      keyspace.put(key, slabs.keep(reader.blob()), lease)
    }
  }
  keyspace.commit()
}

function writeItem(out: ByteWriter, { key, value, createRevision, modRevision, version, lease }: KeyValue): void {
  out.text(key)
  for (const one of [createRevision, modRevision, version, lease]) out.uint(one)
  out.blob(value)
}

function readItem(reader: ByteReader, slabs: Slabs): KeyValue {
  const key = reader.text()
  const createRevision = reader.uint()
  const modRevision = reader.uint()
  const version = reader.uint()
  const lease = reader.uint()
  return { key, value: slabs.keep(reader.blob()), createRevision, modRevision, version, lease }
}

function corrupt(why: string): CodedError {
  return new CodedError('DataCorrupt', `Cannot read a snapshot: ${why}`)
}
